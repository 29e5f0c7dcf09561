/**
 * `return-to-idle` passes correct code that resembles the bugs of return-to-idle.bugs.testkit.ts, and compares builds.
 */
import { describe, expect, it } from 'vitest';
import { lineProblem } from '../../../harness/run/store/history-validation.ts';
import { hasGo } from '../../go/services/build/go-modules.testkit.ts';
import { leaksAgainst } from '../differential/leaks.ts';
import { quietPlan, run } from './go-leaks.testkit.ts';

describe.skipIf(!hasGo)('return-to-idle in a Go program', () => {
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
    expect(leaksAgainst(leaking.properties, run('small-heap', { ...quietPlan(), seed: 'b' }).properties)).toEqual([]);
  });

  it('writes valid lines, and the same ones each time', () => {
    const { lines } = run('deadlock');
    expect(lines.flatMap((line) => lineProblem(line) ?? [])).toEqual([]);
    expect(run('deadlock').lines).toEqual(lines);
  });
});
