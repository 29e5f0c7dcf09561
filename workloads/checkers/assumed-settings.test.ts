import { expect, it } from 'vitest';
import { claim } from '../../harness/facts/history.testkit.ts';
import type { PropertyResult } from '../../harness/model/verdict.ts';
import type { AnyDeclaration } from '../../impl/protocol.ts';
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
function discount(name: string, otherMs: number, verdict: PropertyResult['verdict'] = 'invalid') {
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
  const { properties, caveats } = discount(name, otherMs);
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
