/** `return-to-idle` finds the bugs that are seeded in go-leaks, and passes the correct code that resembles them. */
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import type { HistoryLine } from '../../../harness/model/history.ts';
import type { Plan } from '../../../harness/model/plan.ts';
import { withLoadedBaseline } from '../../../harness/plan/idle-check.ts';
import { makePlan } from '../../../harness/plan/make-plan.ts';
import { lineProblem } from '../../../harness/run/store/history-validation.ts';
import { propertyOf, requestOf } from '../../../harness/test/e2e/scenario.testkit.ts';
import { checkers, workloads } from '../../../workloads/registry.ts';
import { bareService } from '../../go/services/bare-service.testkit.ts';
import { hasGo } from '../../go/services/build/go-modules.testkit.ts';
import { leaksAgainst } from '../differential/leaks.ts';
import { withQuietLead } from '../generate/idle-check.ts';
import { runTrial } from '../trial.ts';

let handler = '';
const service = bareService('leaks', fileURLToPath(new URL('../../../harness/test/e2e/go-leaks', import.meta.url)), {
  command: ({ place }) => ({ args: [handler, place === 0 ? 'n2' : 'n1'] }),
});

const plannedFaults = [{ id: 'loss', type: 'loss', probability: 1, links: 'all', atMs: 4000, untilMs: 9000 }] as const;
const bare = makePlan(requestOf('a', {}, { protocols: [service.name], nodes: 2, timeMs: 16_000, plannedFaults }), {
  protocols: [service],
  workloads: [...workloads.values()],
});
const quiet = withQuietLead(bare, { subjects: [service], isSimulated: true, space: {} });

function run(name: string, plan: Plan = quiet) {
  handler = name;
  const lines: HistoryLine[] = [];
  const deps = { protocols: new Map([[service.name, service]]), checkers };
  const { properties } = runTrial(plan, deps, { record: (line) => lines.push(line) });
  const tailMs = (lines.at(-1) as { time: number }).time / 1e6 - plan.closing.healAtMs;
  return { properties, lines, tailMs, result: propertyOf(properties, 'return-to-idle') };
}

describe.skipIf(!hasGo)('return-to-idle in a Go program', { timeout: 300_000 }, () => {
  it.each([
    ['regossip', 'traffic', 'leaks'],
    ['goroutines', 'goroutines', 'main.leakGoroutine'],
    ['sockets', 'descriptors', 'UDP sockets'],
    ['files', 'descriptors', 'files'],
    ['heap', 'heap', 'main.leakHeap'],
  ])('finds the bug %s', (name, form, cause) => {
    const { result } = run(name);
    expect(result).toMatchObject({ verdict: 'invalid', forms: [{ form }], details: { causes: [cause] } });
    expect(result?.witness?.summary).toContain(cause);
  });

  it('finds a deadlock without an idle level', () => {
    const { result } = run('deadlock', { ...bare, idle: { timeoutMs: 60_000 } });
    expect(result).toMatchObject({ forms: [{ form: 'deadlock' }], details: { causes: ['main.lockBoth'] } });
  });

  it('finds endless gossip without a quiet lead', () => {
    expect(run('regossip', withLoadedBaseline(bare, [service])).result?.verdict).toBe('invalid');
  });

  it.each([
    ['nothing', 11_000],
    ['pool', 11_000],
    ['contention', 13_000],
    ['turnover', 40_000],
    ['retention', 100_000],
  ])('passes the control %s, and ends within %d ms of the heal', (name, maxTailMs) => {
    const { result, tailMs } = run(name);
    expect(result).toMatchObject({ verdict: 'valid', judged: 5 });
    expect(tailMs).toBeLessThan(maxTailMs);
  });

  it('finds a small leak only by comparison with the old build', () => {
    const [leaking, correct] = [run('small-heap'), run('nothing')];
    expect(leaking.result?.verdict).toBe('valid');
    expect(leaksAgainst(leaking.properties, correct.properties)[0]?.details).toEqual({ causes: ['main.leakHeap'] });
    expect(leaksAgainst(correct.properties, leaking.properties)).toEqual([]);
    expect(leaksAgainst(leaking.properties, run('small-heap', { ...quiet, seed: 'b' }).properties)).toEqual([]);
  });

  it('writes valid lines, and the same ones each time', () => {
    const { lines } = run('deadlock');
    expect(lines.flatMap((line) => lineProblem(line) ?? [])).toEqual([]);
    expect(run('deadlock').lines).toEqual(lines);
  });
});
