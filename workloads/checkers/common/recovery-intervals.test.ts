/** n1 is paused from 2 to 4 s, and n3 from 24 to 25 s, after which all is well. The bound is 3 s. */
import { describe, expect, it } from 'vitest';
import { claim, MEMBERS } from '../../../domain/facts/history.testkit.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { Exemption } from '../../../impl/protocol.ts';
import type { EffectCounts } from '../../../nemesis/contract/effects.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { createFinalAvailabilityChecker } from '../availability/final-availability.ts';
import { createDeliveryChecker } from '../broadcast/delivery.ts';
import { createConvergenceChecker } from '../convergence/convergence.ts';
import { loss, outcomeOf, pause, Scenario } from './scenario.testkit.ts';

interface Variation {
  readonly plan?: Partial<Plan>;
  readonly faults?: readonly PlannedFault[];
  /** These refuse their final probes. */
  readonly refusing?: readonly string[];
  /** These refuse one final probe, and serve the next. */
  readonly servingLater?: readonly string[];
  readonly exempt?: readonly Exemption[];
}

function twoFaults({ plan, faults = [], exempt = [], refusing = [], servingLater = [] }: Variation = {}): Scenario {
  const claims = [claim('convergence', { exemptions: () => exempt })];
  const run = new Scenario(
    {
      channels: [{ name: 'db', role: 'membership', converges: true, claims, bounds: { convergenceMs: 3000 } }],
      faults: [pause('n1', 2000, 4000), ...faults, pause('n3', 24_000, 25_000)],
    },
    { systemData: { isCompared: true, readsPerSecond: 300 }, ...plan },
  );
  run.meet().phase(30_000, 'heal').phase(31_000, 'final');
  for (const member of MEMBERS) {
    run.view(31_000, member, 1, 'db', 'same', { alive: [...MEMBERS], suspect: [] });
    const probe = { type: 'final-probe', member, channel: 'db', workload: 'register', f: 'write' } as const;
    if (servingLater.includes(member)) run.add({ ...probe, time: 31.5e9, event: 'refused' });
    run.add({ ...probe, time: 32e9, event: refusing.includes(member) ? 'refused' : 'ok' });
  }
  return run.end(33_000);
}

const operatorStep = (step: string, atMs: number): PlannedFault => ({
  id: step,
  type: 'operator',
  step,
  targets: ['n1'],
  atMs,
  untilMs: atMs + 1000,
});

const throughout = (fields: object): PlannedFault =>
  ({ id: 'mild', links: 'all', atMs: 1000, untilMs: 30_000, ...fields }) as PlannedFault;
const skew = (skewMs: number) => throughout({ type: 'clock-skew', links: undefined, targets: ['n2'], skewMs });

const convergence = (run: Scenario) => run.check(createConvergenceChecker)[0];
const availability = (run: Scenario) => run.check(createFinalAvailabilityChecker)[0];

const wrongView = (run: Scenario, untilMs = 24_500) =>
  run.mark(3000, 'n2', 'n1', 'dead').mark(untilMs, 'n2', 'n1', 'alive');

/** n2 accepts a write, and n1 lacks it for a while. */
function lagging(
  run: Scenario,
  atMs: number,
  untilMs: number,
  { workload = 'register', isHeld = true, write = 'write' } = {},
): Scenario {
  const [f, value] = workload === 'register' ? [write, { key: 'k', value: atMs }] : ['add', atMs];
  const operation = run.invoke(atMs, 'n2', workload, 'db', f, value);
  return run
    .complete(atMs + 1, operation, 'ok')
    .observe(atMs + 2, 'n2', 'db', { kind: 'read-back', operation, found: isHeld })
    .observe(atMs + 2, 'n1', 'db', { kind: 'read-back', operation, found: false })
    .observe(untilMs + 1, 'n1', 'db', { kind: 'read-back', operation, found: true, after: untilMs * 1e6 });
}

function writing(run: Scenario, fails: (member: string, atMs: number) => boolean): Scenario {
  for (let atMs = 0; atMs < 30_000; atMs += 500)
    for (const member of MEMBERS) {
      const op = run.invoke(atMs, member, 'register', 'db', 'write', { key: 'k', value: atMs });
      run.complete(atMs + 1, op, fails(member, atMs) ? 'fail' : 'ok');
    }
  return run;
}

const isBetween = (atMs: number, untilMs = 24_500): boolean => atMs > 2000 && atMs < untilMs;
const outage = (run: Scenario, untilMs?: number) =>
  writing(run, (member, atMs) => member === 'n1' && isBetween(atMs, untilMs));

/** n2 writes the number of each second, or deletes the key if `valueAt` gives null. All members read it. */
function reading(
  run: Scenario,
  secondAt: (member: string, second: number) => number,
  valueAt = (second: number): number | null => second,
): Scenario {
  for (let second = 0; second < 30; second++) {
    const [atMs, value] = [second * 1000, valueAt(second)];
    run.complete(
      atMs + 1,
      run.invoke(atMs, 'n2', 'register', 'db', value === null ? 'delete' : 'write', { key: 'k', value }),
      'ok',
    );
    for (const member of MEMBERS) {
      const op = run.invoke(atMs + 300, member, 'register', 'db', 'read', { key: 'k' });
      run.complete(atMs + 301, op, 'ok', { value: valueAt(secondAt(member, second)) });
    }
  }
  return run;
}

const keptValue = (run: Scenario, untilMs?: number) =>
  reading(run, (member, second) => (member === 'n1' && isBetween(second * 1000, untilMs) ? 2 : second));

describe.each([
  ['an old value', 'late', (run: Scenario, untilMs?: number) => convergence(keptValue(run, untilMs))],
  ['a wrong view', 'late', (run: Scenario, untilMs?: number) => convergence(wrongView(run, untilMs))],
  ['a missing write', 'late', (run: Scenario, untilMs = 24_500) => convergence(lagging(run, 3000, untilMs))],
  ['an outage', 'partial-outage', (run: Scenario, untilMs?: number) => availability(outage(run, untilMs))],
])('%s', (_, form, resultOf) => {
  it('is a violation, although a later fault or time repairs it', () => {
    for (const untilMs of [12_000, 24_500]) {
      const result = resultOf(twoFaults(), untilMs);
      expect(outcomeOf(result)).toBe(form);
      expect(result?.witness?.summary).toContain('n1');
      expect(result?.forms?.[0]?.witness.stall).toBeUndefined();
    }
  });

  it('may last for the bound', () => expect(outcomeOf(resultOf(twoFaults(), 6900))).toBe('valid'));

  it('is not excused by a later exemption', () => {
    expect(outcomeOf(resultOf(twoFaults({ exempt: [{ why: 'split', fromMs: 24_000 }] })))).toBe(form);
  });

  it.each<Variation>([
    { faults: [loss(6000, 22_000)] },
    { faults: [skew(6000)] },
    { faults: [loss(1000, 30_000, 0.06), loss(1001, 30_000, 0.06)] },
    { exempt: [{ why: 'split', fromMs: 2000, members: ['n1'] }] },
    { exempt: [{ why: 'split', fromMs: 2000, untilMs: 22_000 }] },
    { faults: [operatorStep('evict', 4000), operatorStep('join', 22_000)] },
    { plan: { mayOverload: true } },
  ])('is no violation with %j', (variation) => expect(outcomeOf(resultOf(twoFaults(variation)))).toBe('valid'));

  it.each([
    loss(1000, 30_000, 0.01),
    throughout({ type: 'delay', delayMs: 2, jitterMs: 0 }),
    throughout({ type: 'duplicate', probability: 0.5 }),
    skew(1000),
  ])('is a violation beside mild $type, which widens the bound', (mild) => {
    expect(outcomeOf(resultOf(twoFaults({ faults: [mild] })))).toBe(form);
    expect(resultOf(twoFaults({ faults: [mild] }))?.reason).toContain('only mild faults');
  });

  it('may last for three bounds under 1% loss, but only for one before that loss begins', () => {
    expect(outcomeOf(resultOf(twoFaults({ faults: [loss(1000, 30_000, 0.01)] }), 12_900))).toBe('valid');
    expect(outcomeOf(resultOf(twoFaults({ faults: [loss(12_000, 30_000, 0.01)] }), 12_900))).toBe(form);
  });

  it('is a violation beside a fault of a transport that carried nothing', () => {
    const outcomeWith = (counts: EffectCounts) => {
      const run = twoFaults({ faults: [{ ...loss(1000, 30_000, 1), transport: 'tcp' }] });
      return outcomeOf(resultOf(run.add({ type: 'effects', time: 33e9, counts })));
    };
    expect([outcomeWith({}), outcomeWith({ 'loss-1000': [1, 1] })]).toEqual([form, 'valid']);
  });

  it('is no violation while a member is slow to restart', () => {
    const run = twoFaults().member('n3', 3000, 'crash').up('n3', 22_000, 1, 2);
    for (const subject of MEMBERS) run.mark(22_000, 'n3', subject, 'alive');
    expect(outcomeOf(resultOf(run))).toBe('valid');
  });

  it('names a stall that explains it', () => {
    expect(resultOf(twoFaults().stall(5000, 23_000))?.forms?.[0]?.witness.stall).toBeDefined();
  });
});

it.each([
  ['a wrong view', wrongView],
  ['a missing write', (run: Scenario) => lagging(run, 3000, 24_500)],
])('%s is not excused by the exemption of a third member', (_, add) => {
  const exempt = [{ why: 'forgotten', fromMs: 2000, members: ['n3'] }];
  expect(outcomeOf(convergence(add(twoFaults({ exempt }))))).toBe('late');
});

it('lets mild loss cause one brief suspicion after another', () => {
  const outcomeWith = (faults: readonly PlannedFault[]) => {
    const run = twoFaults({ faults });
    for (let atMs = 4000; atMs < 23_000; atMs += 1000) {
      const observer = atMs % 2000 === 0 ? 'n2' : 'n3';
      run.mark(atMs, observer, 'n1', 'suspect').mark(atMs + 1500, observer, 'n1', 'alive');
    }
    return outcomeOf(convergence(run));
  };
  expect([outcomeWith([loss(1000, 30_000, 0.01)]), outcomeWith([])]).toEqual(['valid', 'late']);
});

it('counts a recovery as skipped if the next fault comes before both it and its bound', () => {
  const skippedOf = (untilMs: number) =>
    convergence(wrongView(twoFaults({ faults: [pause('n3', 6000, 7000)] }), untilMs))?.details?.unjudged;
  expect([skippedOf(7500), skippedOf(5500)]).toEqual([1, undefined]);
});

describe('a missing write', () => {
  it('is a violation if neither it nor a newer one ever reaches a member that is then removed', () => {
    const run = twoFaults().member('n1', 24_000, 'crash');
    for (let atMs = 3000; atMs < 24_000; atMs += 1000) {
      const operation = run.invoke(atMs, 'n2', 'register', 'db', 'write', { key: 'k', value: atMs });
      run.complete(atMs + 1, operation, 'ok');
      for (const member of MEMBERS)
        run.observe(atMs + 2, member, 'db', { kind: 'read-back', operation, found: member !== 'n1' });
    }
    expect(outcomeOf(convergence(run))).toContain('late');
  });

  it('may have lost a conflict, if a newer one arrives in time', () => {
    expect(outcomeOf(convergence(lagging(lagging(twoFaults(), 3000, 15_100), 15_000, 15_100)))).toBe('valid');
  });

  it('is a violation if the newer one is late too', () => {
    const run = twoFaults();
    for (let atMs = 3000; atMs <= 24_000; atMs += 1000) lagging(run, atMs, 24_500);
    expect(convergence(run)).toMatchObject({ verdict: 'invalid', details: { isData: true } });
  });

  it('may be a delete that lost, and that a member without state seems to get', () => {
    expect(outcomeOf(convergence(lagging(twoFaults(), 3000, 24_500, { write: 'delete' })))).toBe('valid');
  });

  it('cannot have lost a conflict in a set', () => {
    const set = { workload: 'g-set' };
    expect(outcomeOf(convergence(lagging(lagging(twoFaults(), 3000, 15_100, set), 15_000, 15_100, set)))).toBe('late');
  });

  it.each([
    [6000, 'valid'],
    [15_000, 'late'],
  ])('that never reaches a set, which was last read at %i ms, is %s', (readMs, outcome) => {
    const run = lagging(twoFaults(), readMs, readMs + 100, { workload: 'g-set' });
    const operation = run.invoke(3000, 'n2', 'g-set', 'db', 'add', 1);
    run.complete(3001, operation, 'ok');
    for (const member of MEMBERS)
      run.observe(3002, member, 'db', { kind: 'read-back', operation, found: member !== 'n1' });
    expect(outcomeOf(convergence(run))).toBe(outcome);
  });

  it('is no divergence if no member had it, or if the adapter opts out', () => {
    expect(outcomeOf(convergence(lagging(twoFaults(), 3000, 24_500, { isHeld: false })))).toBe('valid');
    expect(
      outcomeOf(
        convergence(
          lagging(twoFaults({ plan: { systemData: { isCompared: false, readsPerSecond: 300 } } }), 3000, 24_500),
        ),
      ),
    ).toBe('valid');
  });
});

it.each<[string, Parameters<typeof reading>[1], Parameters<typeof reading>[2]?]>([
  ['always lags within the bound', (member, second) => Math.max(0, member === 'n1' ? second - 2 : second)],
  ['goes back to an old value with all others', (_, second) => (second > 12 ? 2 : second)],
  [
    'sees only the deletes of a busy key',
    (member, second) => (member === 'n1' ? second - (second % 2) : second),
    (second) => (second % 2 ? second : null),
  ],
])('a member has not diverged if it %s', (_, secondAt, valueAt) => {
  expect(outcomeOf(convergence(reading(twoFaults(), secondAt, valueAt)))).toBe('valid');
});

describe('failed requests', () => {
  it('through every member are a full outage', () => {
    expect(outcomeOf(availability(writing(twoFaults(), (_, atMs) => isBetween(atMs))))).toBe('full-outage');
  });

  it.each([
    [5000, 'full-outage'],
    [2000, 'valid'],
  ])('through every member from %i ms on, after one lost its state at 3 s, are %s', (fromMs, outcome) => {
    const run = twoFaults().member('n2', 3000, 'crash').up('n2', 3100, 2);
    const status = { type: 'observe', kind: 'status', channel: 'db', status: 'alive', incarnation: 0 } as const;
    run.add({ ...status, time: 3.2e9, member: 'n2', life: 2, subject: 'n3', subjectLife: 1 });
    expect(outcomeOf(availability(writing(run, (_, atMs) => atMs > fromMs && isBetween(atMs))))).toBe(outcome);
  });

  it('that never end are not excused by a later exemption', () => {
    const run = twoFaults({ refusing: ['n1'], exempt: [{ why: 'split', fromMs: 24_000 }] });
    expect(outcomeOf(availability(outage(run, Infinity)))).toBe('partial-outage');
  });

  it('are an outage even if the member served nothing before the fault', () => {
    const run = writing(twoFaults(), (member, atMs) => member !== 'n2' && atMs < 24_500);
    expect(outcomeOf(availability(run))).toBe('partial-outage');
  });

  it.each(['refusing', 'servingLater'])('are normal for a leader that has a successor, with the others %s', (end) => {
    const run = writing(
      twoFaults({ [end]: ['n2', 'n3'] }),
      (member, atMs) => member !== (isBetween(atMs) ? 'n2' : 'n1'),
    );
    expect(outcomeOf(availability(run))).toBe('valid');
  });

  it('are normal in a role that the member had only then', () => {
    const run = twoFaults();
    for (const member of MEMBERS) run.observe(0, member, 'db', { kind: 'roles', roles: ['voter'] });
    run.observe(3000, 'n1', 'db', { kind: 'roles', roles: ['learner'] });
    run.observe(14_900, 'n1', 'db', { kind: 'roles', roles: ['voter'] });
    expect(outcomeOf(availability(outage(run, 15_100)))).toBe('valid');
  });

  it('may follow each other by chance where most requests fail', () => {
    const run = writing(
      twoFaults(),
      (member, atMs) => atMs % 2000 !== 0 || (member === 'n1' && isBetween(atMs, 10_000)),
    );
    expect(outcomeOf(availability(run))).toBe('valid');
  });
});

it.each([
  [4000, 'invalid'],
  [7000, 'not-applicable'],
])('with an exemption from 5 to 6 s, an invented delivery at %i ms is %s', (atMs, verdict) => {
  const claims = [claim('delivery', { exemptions: () => [{ why: 'restart', fromMs: 5000, untilMs: 6000 }] })];
  const run = new Scenario({ channels: [{ name: 'p', role: 'dissemination', claims }] });
  run.observe(atMs, 'n1', 'p', { kind: 'deliver', origin: 'n2', originLife: 1, sequence: 1, value: 'x' });
  expect(run.finish().check(createDeliveryChecker)[0]?.verdict).toBe(verdict);
});
