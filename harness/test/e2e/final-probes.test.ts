/** Members of a fake real system that stop serving, and those that only seem to. */
import { describe, expect, test } from 'vitest';
import type { HistoryLine } from '../../../domain/model/history.ts';
import { applyExpectations } from '../../../domain/slo/expectations.ts';
import { ANALYZER_DEPENDENCIES } from '../../app/registry.testkit.ts';
import { createAnalyzer } from '../../run/analyzer.ts';
import { lineProblem } from '../../run/store/history-validation.ts';
import { CONVERGENCE_MS, type Flaws, HEAL_MS, KILL_MS, MS, planFor, run, STORE } from './fake-system.testkit.ts';

type Fails = NonNullable<Flaws['fails']>;

const PROPERTY = 'final-availability';
const STUCK_MS = 7000;

const stuck =
  (how: ReturnType<Fails>, fromMs = STUCK_MS, untilMs = Infinity): Fails =>
  ({ member, atMs }) =>
    member === 'n2' && atMs >= fromMs && atMs < untilMs && how;
const allStuck: Fails = ({ atMs }) => atMs > STUCK_MS && 'fail';
/** Only the leader accepts writes: n2 at first, and `next` from `changeMs` on. */
const leader =
  (next: string, changeMs = KILL_MS, how: ReturnType<Fails> = 'fail'): Fails =>
  ({ member, f, atMs }) =>
    f !== 'read' && member !== (atMs < changeMs ? 'n2' : next) && how;
const arbiter: Fails = ({ member }) => member === 'n3' && 'info';
const both =
  (a: Fails, b: Fails): Fails =>
  (request) =>
    a(request) || b(request);

function check(flaws: Flaws) {
  const { lines, property } = run(flaws);
  const timesMs = lines.flatMap((line) => (line.type === 'final-probe' ? line.time / MS : []));
  const endMs = Math.max(...timesMs);
  return { ...property(PROPERTY), lines, endMs, probedMs: endMs - Math.min(...timesMs) };
}

describe.each([[[]], [['n2']]])('with %j restarted', (killed) => {
  test.each<[string, string, Flaws]>([
    ['refusals', 'partial-outage', { fails: stuck('fail') }],
    ['errors', 'partial-outage', { fails: stuck('info') }],
    ['hangs', 'partial-outage', { fails: stuck('hang') }],
    ['hangs from the start', 'partial-outage', { fails: stuck('hang', 0) }],
    ['failures after the load', 'partial-outage', { fails: stuck('fail', HEAL_MS + 100) }],
    ['failed reads', 'partial-outage', { fails: (request) => request.f === 'read' && stuck('fail')(request) }],
    ['failed writes', 'partial-outage', { fails: (request) => request.f === 'write' && stuck('fail')(request) }],
    ['failed adds', 'partial-outage', { fails: stuck('fail'), workload: 'g-set' }],
    ['failures beside an arbiter', 'partial-outage', { fails: both(arbiter, stuck('fail')) }],
    [
      'hangs at a former leader',
      'partial-outage',
      { fails: both((request) => request.f === 'write' && stuck('hang')(request), leader('n1')) },
    ],
    ['failures at all members', 'full-outage', { fails: allStuck }],
    ['refusals without a new leader', 'full-outage', { fails: leader('none', STUCK_MS) }],
  ])('%s are a %s after the bound', (_, form, flaws) => {
    const result = check({ ...flaws, killed });
    expect(result).toMatchObject({ verdict: 'invalid', forms: [{ form }] });
    expect(result.endMs).toBeGreaterThan(STUCK_MS + CONVERGENCE_MS);
  });

  test.each<[string, Fails]>([
    ['a correct store', () => false],
    ['a store that rejects the key of probes', ({ key }) => key === 'probe0' && 'fail'],
    ['an arbiter', arbiter],
    ['a fixed leader', leader('n2')],
    ['a new leader', leader('n1')],
    ['followers that drop writes', leader('n1', KILL_MS, 'hang')],
    [
      'members that serve only their own keys',
      ({ member, key }) => member !== `n${1 + (Number(`${key}`.at(-1)) % 3)}` && 'fail',
    ],
  ])('%s passes without waiting for the bound', (_, fails) => {
    const { verdict, probedMs } = check({ fails, killed });
    expect(verdict).toBe('valid');
    expect(probedMs).toBeLessThan(5000);
  });

  test('a recovery within the bound passes', () => {
    const untilMs = HEAL_MS + CONVERGENCE_MS - 100;
    const { verdict, endMs } = check({ killed, fails: stuck('fail', HEAL_MS, untilMs) });
    expect([verdict, endMs > untilMs]).toEqual(['valid', true]);
  });
});

test.each<[string, Fails, string]>([
  ['refuses all after its restart', stuck('fail', 0), 'invalid'],
  ['is one of two followers', leader('n1', 0), 'valid'],
])('a member that got no request before its crash, and %s', (_, fails, verdict) => {
  const flaws = { killed: ['n2'], fails };
  const plan = planFor(flaws);
  const operations = plan.operations.filter(({ member, atMs }) => member !== 'n2' || atMs > KILL_MS);
  expect(run(flaws, { ...plan, operations }).property(PROPERTY).verdict).toBe(verdict);
});

test('a restarted arbiter passes if it refused a request before its crash', () => {
  expect(check({ killed: ['n3'], fails: arbiter }).verdict).toBe('valid');
});

test.each<[string, string, readonly string[], Fails]>([
  ['needs no probe', 'valid', ['n1'], () => false],
  ['does not excuse a member while another serves', 'invalid', ['n1'], stuck('fail')],
  ['may have been the primary', 'not-applicable', ['n1'], allStuck],
  ['may cost the quorum', 'not-applicable', ['n1', 'n3'], stuck('fail')],
])('a member that stays down %s', (_, verdict, killed, fails) => {
  expect(check({ killed, fails, restart: 'never' }).verdict).toBe(verdict);
});

test.each([
  ['valid', 22_000, 24_000],
  ['invalid', 15_000, Infinity],
  ['unknown', 300_000, Infinity],
])('is %s with stalls until %i ms and failures until %d ms', (verdict, stallEndMs, untilMs) => {
  expect(check({ fails: stuck('fail', STUCK_MS, untilMs), stall: [12_000, stallEndMs] }).verdict).toBe(verdict);
});

test.each([
  ['partial-outage', 'valid', 0],
  ['full-outage', 'invalid', 0],
  ['unreadable', 'invalid', Infinity],
])('with %s expected, a stuck member is %s', (form, verdict, unreadableUntilMs) => {
  const expected = [{ property: PROPERTY, form, reason: 'known' }];
  const { properties } = applyExpectations(run({ fails: stuck('fail'), unreadableUntilMs }), expected);
  expect(properties.find(({ name }) => name === PROPERTY)?.verdict).toBe(verdict);
});

test('a stored history is invalid only if it waited out the bound', () => {
  const flaws = { fails: stuck('fail') };
  const { lines } = check(flaws);
  const verdictUntil = (ms: number) => {
    const analyzer = createAnalyzer(planFor(flaws), 'netns', { ...ANALYZER_DEPENDENCIES, protocols: [STORE] });
    const isKept = (line: HistoryLine): boolean => line.type !== 'final-probe' || line.time < ms * MS;
    for (const line of lines.filter(isKept)) analyzer.line(line);
    return analyzer.end().properties.find(({ name }) => name === PROPERTY)?.verdict;
  };
  expect([0, STUCK_MS + CONVERGENCE_MS, Infinity].map(verdictUntil)).toEqual([undefined, 'unknown', 'invalid']);
  expect(lines.flatMap((line) => lineProblem(line) ?? [])).toEqual([]);
});
