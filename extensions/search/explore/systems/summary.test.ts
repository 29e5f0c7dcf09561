import { expect, it } from 'vitest';
import { firstLine } from '../../../../harness/cli/wording.testkit.ts';
import { serf } from '../../../systems/adapters/serf/serf.ts';
import { readKnownFailure } from '../../../systems/known-failures/known-failures.ts';
import { similarKnownFailure } from '../../../systems/known-failures/match-known-failure.ts';
import { emptyRecord, type SearchFinding, type SearchRecord } from '../../systems/search-record.ts';
import { type SearchSummaryContext, systemSearchSummary } from './summary.ts';

const { found: _counted, ...known } = await readKnownFailure('redis-dead-master-unnoticed');
const context: SearchSummaryContext = {
  directory: 'found',
  cluster: 'netns',
  knownFailures: [known],
  kinds: undefined,
  profile: 'quick',
  chosen: { only: serf, flags: ['--system', 'redis'] },
};
const finding: SearchFinding = {
  property: 'detection',
  drawn: 4,
  count: 3,
  state: 'sure',
  plan: known.plan,
  rate: { broken: 7, runs: 8 },
  control: { plan: known.control, without: 'clock-skew-1', rate: { broken: 0, runs: 8 } },
  seen: { summary: 'n1 died at 9.0 s; none ever did.', runDir: 'found/runs/9', fromMs: 9000, untilMs: 14_000 },
};
const record = (overrides: Partial<SearchRecord>): SearchRecord => ({
  ...emptyRecord('s'),
  held: 90,
  broken: 2,
  elapsedMs: 1_800_000,
  ...overrides,
});

it('leads with the violation, its reproduction rate and the workaround', () => {
  const text = systemSearchSummary(record({ finds: [finding] }), context);
  expect(text).toContain(known.remedy.text);
  expect(text).toContain('--plan found/1-detection/plan.json --cluster netns --system redis\n');
  expect(text).toMatchSnapshot();
});

it('lists tried and untried faults when there is no violation', () => {
  const coverage = { kinds: { partition: 40, kill: 90 }, overlaps: { 'kill+partition': 30 }, sometimes: {} };
  const text = systemSearchSummary(record({ coverage, broken: 0 }), {
    ...context,
    kinds: ['partition', 'kill', 'pause'],
  });
  expect(text).toMatchInlineSnapshot(`
    "Faults       plans
      partition     40
      kill          90
      1 pair of concurrent faults.
      Not tested: pause.

    This is weak evidence: the number of plans needed to find a known failure of serf is unknown.

    resume: the same command with --out found
    valid: no violation; 90 plans in 30 minutes, exit code 0
    "
  `);
});

it('reports how many plans a known failure needed when there is no violation', () => {
  const found = { plans: 11, seed: 'a1' };
  const nothing = record({ held: 18, broken: 0 });
  const text = systemSearchSummary(nothing, { ...context, knownFailures: [known, { ...known, found }] });
  expect(text.replaceAll('\n', ' ')).toContain(known.title);
  expect(text).toMatchSnapshot();
  expect(text).toMatch(/explore.* --system serf --seed a1\n/);
  const slow = systemSearchSummary(nothing, { ...context, knownFailures: [{ ...known, found }], profile: 'default' });
  expect(slow).toMatchSnapshot();
});

it('does not report a pass when no plan could be checked', () => {
  const text = systemSearchSummary(record({ held: 0, broken: 0, unknown: 3, void: 2 }), context);
  expect(text).toMatchInlineSnapshot(`
    "Faults
      Only fault-free plans were tested.
      Not tested: clock-skew, partition, kill, pause, leave, operator, loss, delay, duplicate, reorder,
      corrupt, bandwidth, mtu, clock-drift, host-failure, replace, rollout, scale, discovery,
      foreign-member.
      Verdict unknown in 3 plans: 
      Discarded: 2 plans (host overloaded).

    resume: the same command with --out found
    unknown: no plan could be checked; 3 plans in 30 minutes, exit code 2
    "
  `);
});

it("reports whether a failure found with short timeouts also occurs with the system's defaults", () => {
  const at = (violations: number) => ({
    ...finding,
    atDefaults: { plan: known.plan, rate: { broken: violations, runs: 4 } },
  });
  const summaryFor = (one: SearchFinding, profile: SearchSummaryContext['profile'] = 'quick') =>
    systemSearchSummary(record({ finds: [one] }), { ...context, profile });
  const texts = [summaryFor(at(2)), summaryFor(at(0)), summaryFor(finding), summaryFor(finding, 'default')];
  expect(new Set(texts).size).toBe(4);
  for (const text of texts) expect(text).toMatchSnapshot();
});

it('lists operator steps as untried only if the system has any', () => {
  const textOf = (only: typeof serf): string =>
    systemSearchSummary(record({ broken: 0 }), { ...context, chosen: { only, flags: [] } });
  const { operatorSteps: _, ...without } = serf;
  expect(textOf(serf)).toMatch(/^ {2}Not tested: .*operator/m);
  expect(textOf(without)).toMatch(/^ {2}Not tested: (?!.*operator)/m);
});

it('reports a failure that did not reproduce as a one-off', () => {
  const once: SearchFinding = { ...finding, state: 'once', rate: { broken: 0, runs: 12 }, control: undefined };
  const text = systemSearchSummary(record({ finds: [once] }), context);
  expect(text).toMatchSnapshot();
});

it('counts a reproduced failure even if the search ended before its control ran', () => {
  const unfinished = (violations: number): SearchFinding => ({
    ...finding,
    state: 'new',
    rate: { broken: violations, runs: 2 },
    control: undefined,
  });
  const text = systemSearchSummary(record({ finds: [unfinished(2)] }), context);
  expect(text).toMatchSnapshot();
  expect(systemSearchSummary(record({ finds: [unfinished(1)] }), context)).toMatchSnapshot();
  // A shrunk plan has run once, after the original reproduced the failure several times.
  const shorter = systemSearchSummary(record({ finds: [{ ...unfinished(1), hasRepeated: true }] }), context);
  expect(firstLine(shorter)).toBe(firstLine(text));
  expect(shorter).toMatchSnapshot();
});

it('matches a known failure by fault types, even if another property was violated first', () => {
  const { plan } = known;
  expect(similarKnownFailure({ property: 'service', plan }, [known])).toBe(known);
  const killsOnly = { ...plan, faults: plan.faults.filter(({ type }) => type === 'kill') };
  const one = { ...known, plan: killsOnly };
  expect(similarKnownFailure({ property: 'detection', plan: killsOnly }, [known, one])).toBe(one);
  expect(similarKnownFailure({ property: 'service', plan: killsOnly }, [one])).toBeUndefined();
  // Clock skew on one member is a different failure from skew on all members.
  const ofOne = known.plan.faults.map((fault) => ({ ...fault, targets: ['n1'] }) as typeof fault);
  const other = { ...known, plan: { ...plan, faults: ofOne } };
  expect(similarKnownFailure({ property: 'detection', plan }, [other, known])).toBe(known);
  expect(similarKnownFailure({ property: 'detection', plan: other.plan }, [known, other])).toBe(other);
});
