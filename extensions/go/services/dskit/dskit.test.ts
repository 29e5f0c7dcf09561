/** Tests the declaration only: dskit is too large to build in CI. */
import { expect, it } from 'vitest';
import { MEMBERS, TestHistory } from '../../../../domain/facts/history.testkit.ts';
import { conditionsOf } from '../../../../domain/model/claims/conditions.ts';
import { type FaultFlags, planOf } from '../../../../harness/test/e2e/scenario.testkit.ts';
import { type Claim, settingsOf } from '../../../../impl/protocol.ts';
import { createConvergenceChecker } from '../../../../workloads/checkers/convergence/convergence.ts';
import { dskitBounds, dskitClaims } from './claims.ts';
import { dskitFlags, dskitSettings } from './settings.ts';

const DEFAULTS = settingsOf(dskitSettings, 'default');
const conditionsUnder = (faults: FaultFlags) => conditionsOf(planOf('dskit', faults, { protocols: ['dskit'] }), 'sim');

it('passes its settings as flags', () => {
  expect(dskitFlags(DEFAULTS, 'ours')).toContain('-ring.heartbeat-timeout=60000ms');
});

/** Checks convergence for a run in which n3 and the others mark each other dead for good. */
function checkSplit(flags: FaultFlags, settings = DEFAULTS) {
  const plan = planOf('dskit', flags, { protocols: ['dskit'], nodes: 3, timeMs: 10_000 });
  const conditions = conditionsOf(plan, 'sim');
  const channel = { name: 'dskit', role: 'membership', converges: true, settings: { ...settings } } as const;
  const history = new TestHistory({
    channels: [{ ...channel, claims: dskitClaims as readonly Claim[], bounds: dskitBounds(settings, conditions) }],
    faults: plan.faults,
    conditions,
  });
  const sideOf = (member: string) => (member === 'n3' ? ['n3'] : ['n1', 'n2']);
  const pairs = MEMBERS.flatMap((observer) => MEMBERS.map((subject) => [observer, subject] as const));
  const entry = { kind: 'status', subjectLife: 1, incarnation: 0 } as const;
  for (const [observer, subject] of pairs)
    history.observe(0, observer, 'dskit', { ...entry, subject, status: 'alive' });
  for (const { id, type, atMs, untilMs } of plan.faults)
    history.fault(atMs, id, type, 'start').fault(untilMs, id, type, 'end');
  history.phase(10_000, 'heal');
  for (const [observer, subject] of pairs)
    if (!sideOf(observer).includes(subject))
      history.observe(65_000, observer, 'dskit', { ...entry, subject, status: 'dead' });
  history.phase(600_000, 'final');
  for (const member of MEMBERS)
    history.view(600_000, member, 1, 'dskit', sideOf(member).join(), { alive: sideOf(member) });
  return history.end(600_000).check(createConvergenceChecker);
}

it('exempts the smaller side of a partition, unless members rejoin', () => {
  expect(checkSplit({ partition: true })).toMatchObject([
    { verdict: 'valid', judged: 2 },
    { verdict: 'not-applicable', beyondClaims: expect.stringMatching(/rejoinMs.*: n3 /) },
  ]);
  expect(checkSplit({ partition: true }, { ...DEFAULTS, rejoinMs: 60_000 })).toMatchObject([{ verdict: 'invalid' }]);
});

it.each<FaultFlags>([{ delay: '1ms' }, { loss: '1%' }, { duplicate: '5%' }])('excuses nothing under %j', (flags) => {
  expect(checkSplit(flags)).toMatchObject([{ verdict: 'invalid' }]);
  const outside = dskitClaims.filter(({ beyond }) => beyond?.({ ...DEFAULTS, label: true }, conditionsUnder(flags)));
  expect(outside).toEqual([]);
});
