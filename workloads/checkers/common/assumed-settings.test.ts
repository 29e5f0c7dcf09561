import { expect, it } from 'vitest';
import { claim } from '../../../domain/facts/history.testkit.ts';
import type { PropertyName } from '../../../domain/model/properties/catalogue.ts';
import { uncheckedName } from '../../../domain/model/properties/catalogue.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import type { AnyDeclaration, Claim } from '../../../impl/protocol.ts';
import { discountAssumptions } from './assumed-settings.ts';
import { Scenario } from './scenario.testkit.ts';

const timeoutOf = (settings: unknown): number => (settings as { readonly timeoutMs: number }).timeoutMs;
/** Detection takes one timeout, and service is not guaranteed with a timeout above 1.5 s. */
const SYSTEM = {
  name: 'p',
  settings: {},
  bounds: (settings: unknown) => ({ detectionMs: timeoutOf(settings), convergenceMs: 5000 }),
} as unknown as AnyDeclaration;
const claims = [claim('service', { beyond: (settings) => (timeoutOf(settings) > 1500 ? 'too slow' : undefined) })];

/** The timeout is assumed to be 1 s, but may be `otherMs`. */
function discount(name: PropertyName, otherMs: number, verdict: PropertyResult['verdict'] = 'invalid') {
  const context = new Scenario({ channels: [{ name: 'p', role: 'membership', claims, settings: { timeoutMs: 1000 } }] })
    .finish()
    .replay();
  const attached = { directives: {}, unread: { timeoutMs: { reason: 'denied', values: [otherMs] } } };
  const channels = context.channels.map((channel) => ({ ...channel, plan: { ...channel.plan, attached } }));
  const result = {
    name,
    channel: 'p',
    verdict,
    reason: 'found',
    judged: verdict === 'not-applicable' ? 0 : 1,
    violations: 0,
  };
  return discountAssumptions({ ...context, channels }, new Map([['p', SYSTEM]]), [result]);
}

it.each([
  ['detection', 2000, 'unknown'],
  ['detection', 500, 'invalid'],
  ['accuracy', 500, 'unknown'],
  ['accuracy', 1000, 'invalid'],
  ['convergence', 2000, 'invalid'],
  ['service', 2000, 'unknown'],
  ['service', 1200, 'invalid'],
])('a violation of %s, if the timeout may be %i ms instead of 1 s, is %s', (name, otherMs, verdict) => {
  const { properties, caveats } = discount(uncheckedName(name), otherMs);
  expect(properties).toMatchObject([{ verdict }]);
  expect(caveats).toHaveLength(verdict === 'unknown' ? 1 : 0);
});

it('keeps other verdicts, with a caveat if anything was checked', () => {
  expect(discount('detection', 2000, 'valid')).toMatchObject({
    properties: [{ verdict: 'valid' }],
    caveats: [expect.stringContaining('--set p.timeoutMs=VALUE')],
  });
  expect(discount('detection', 2000, 'not-applicable').caveats).toEqual([]);
});

/** Whether a result rests on the timeout, which is assumed to be 1 s but may be 2 s. */
function restsOnTimeout(result: Partial<PropertyResult>, declared: object, extra: Partial<Claim> = {}): boolean {
  const { name = 'assertions' } = result;
  const channel = { name: 'p', role: 'membership', claims: [claim(name, extra)], settings: { timeoutMs: 1000 } };
  const context = new Scenario({ channels: [channel] }).finish().replay();
  const attached = { directives: {}, unread: { timeoutMs: { reason: 'denied', values: [2000] } } };
  const channels = context.channels.map((one) => ({ ...one, plan: { ...one.plan, attached } }));
  const found: PropertyResult = {
    name,
    channel: 'p',
    verdict: 'invalid',
    reason: 'found',
    judged: 3,
    violations: 0,
    ...result,
  };
  return (
    discountAssumptions({ ...context, channels }, new Map([['p', { ...SYSTEM, ...declared }]]), [found]).caveats
      .length > 0
  );
}

it.each<readonly [Partial<PropertyResult>, string, boolean]>([
  [{ isLate: true }, 'convergenceMs', true],
  [{ isLate: true }, 'deliveryMs', false],
  [{}, 'convergenceMs', false],
  [{ isLate: true, channel: undefined }, 'convergenceMs', false],
  [{ name: 'broadcast-safety', isLate: true }, 'deliveryMs', true],
  [{ name: 'broadcast-safety', isLate: true }, 'convergenceMs', false],
  [{ name: 'detection', isLate: true }, 'convergenceMs', false],
  [{ name: 'detection', verdict: 'not-applicable' }, 'detectionMs', true],
  [{ name: 'detection', verdict: 'not-applicable', judged: 0, isOpen: true }, 'detectionMs', true],
  [{ name: 'detection', verdict: 'unknown', judged: 0 }, 'detectionMs', true],
])('the result %j rests on a setting that determines %s: %s', (result, bound, expected) => {
  expect(restsOnTimeout(result, { bounds: (settings: unknown) => ({ [bound]: timeoutOf(settings) }) })).toBe(expected);
});

it('only ghosts rest on a setting that determines the retention time', () => {
  const declared = { bounds: () => ({}), retentionMs: timeoutOf };
  expect((['ghosts', 'detection'] as const).map((name) => restsOnTimeout({ name }, declared))).toEqual([true, false]);
});

it('a result rests on a setting that raises its rate or adds an exemption, but not on one that rewords it', () => {
  const always = (settings: unknown) => ({ why: `${timeoutOf(settings)} ms`, fromMs: 0, untilMs: 500 });
  const variants: Partial<Claim>[] = [
    { strength: 'probable', rate: (settings) => timeoutOf(settings) / 10_000 },
    { exemptions: (settings) => [always(settings), { why: 'slow', fromMs: 600, untilMs: timeoutOf(settings) }] },
    { exemptions: (settings) => [always(settings)] },
  ];
  expect(variants.map((extra) => restsOnTimeout({}, {}, extra))).toEqual([true, true, false]);
});

it('names the unread setting in the reason', () => {
  expect(discount('detection', 2000).properties[0]?.reason).toBe(
    'found, but that rests on a setting that could not be read (denied): add --set p.timeoutMs=VALUE',
  );
});
