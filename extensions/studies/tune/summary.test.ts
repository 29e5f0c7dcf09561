import { describe, expect, it } from 'vitest';
import { lastLine } from '../../../harness/cli/wording.testkit.ts';
import type { ConfigurationRuns } from './rounds.ts';
import { formatTuneResults, runsToDecide, tuneResultsOf } from './summary.ts';

const CANDIDATE = {
  override: { protocol: 'redis', key: 'nodeTimeoutMs', text: '5000' },
  title: 'node timeout 5 s',
  now: '15 s',
  source: 'redis.conf',
};

/** `outageMs` has the write outage of each run with faults. */
function measured(
  outageMs: readonly number[],
  bytes: number,
  falsePositives = 0,
  verdict = 'valid',
): ConfigurationRuns {
  const run = (metrics: Record<string, number>) => ({ seed: 'a', verdict, checked: [], figures: metrics });
  return {
    faults: outageMs.map((write_outage_ms) => run({ write_outage_ms })),
    loss: outageMs.map((_, index) => run({ bytes_per_member_second: bytes + index })),
    falsePositiveRuns: falsePositives,
  };
}

const CURRENT = measured([19_000, 20_000, 20_500, 21_000, 22_000, 20_100], 5200);
const evaluate = (changed: ConfigurationRuns, current = CURRENT) => {
  const results = tuneResultsOf([CANDIDATE], [current, changed]);
  return { finding: results[0]?.finding, text: formatTuneResults(results) };
};

describe('the result for a changed setting', () => {
  const SHORT = [7900, 8000, 8100, 8400, 9000, 8200];

  it('reports the benefit to clients, false positives and the cost', () => {
    const { finding, text } = evaluate(measured(SHORT, 8800));
    expect(finding).toBe('gains');
    expect(text).toMatchInlineSnapshot(`
      "node timeout 5 s instead of 15 s: improvement
        median           current        [min, max]       new  [min, max]   change
        ✓ write outage    20.3 s        [19, 22 s]    8.15 s  [7.9, 9 s]  -59.9 %
        ✗ bandwidth     5.2 kB/s  [5.2, 5.21 kB/s]  8.8 kB/s              +69.2 %
        no false positives in 6 runs with 5% loss
        --set redis.nodeTimeoutMs=5000 (redis.conf)

      improvement: node timeout 5 s
      "
    `);
  });

  it('is a trade-off if false positives increase or a property is violated', () => {
    const falsePositives = evaluate(measured(SHORT, 5200, 1));
    expect(falsePositives.finding).toBe('trades');
    expect(falsePositives.text).toMatchInlineSnapshot(
      `
      "node timeout 5 s instead of 15 s: trade-off
        median           current        [min, max]       new        [min, max]   change
        ✓ write outage    20.3 s        [19, 22 s]    8.15 s        [7.9, 9 s]  -59.9 %
        - bandwidth     5.2 kB/s  [5.2, 5.21 kB/s]  5.2 kB/s  [5.2, 5.21 kB/s]        ~
        with 5% loss, false positives in 1 of 6 runs instead of 0
        --set redis.nodeTimeoutMs=5000 (redis.conf)

      trade-off: node timeout 5 s
      "
    `,
    );
    const violating = evaluate(measured(SHORT, 5200, 0, 'invalid'));
    expect(violating.finding).toBe('trades');
    expect(violating.text).toMatchInlineSnapshot(
      `
      "node timeout 5 s instead of 15 s: trade-off
        median           current        [min, max]       new        [min, max]   change
        ✓ write outage    20.3 s        [19, 22 s]    8.15 s        [7.9, 9 s]  -59.9 %
        - bandwidth     5.2 kB/s  [5.2, 5.21 kB/s]  5.2 kB/s  [5.2, 5.21 kB/s]        ~
        no false positives in 6 runs with 5% loss
        violations in 12 of 12 runs instead of 0
        --set redis.nodeTimeoutMs=5000 (redis.conf)

      trade-off: node timeout 5 s
      "
    `,
    );
  });

  it('is not a saving if a metric that was measured before is now missing', () => {
    const silent = measured(SHORT, 2000);
    const { finding, text } = evaluate({ ...silent, faults: silent.faults.map((run) => ({ ...run, figures: {} })) });
    expect(finding).toBe('trades');
    expect(text).toMatchInlineSnapshot(`
      "node timeout 5 s instead of 15 s: trade-off
        median        current        [min, max]     new  [min, max]   change
        ✓ bandwidth  5.2 kB/s  [5.2, 5.21 kB/s]  2 kB/s              -61.5 %
        no false positives in 6 runs with 5% loss
        never completed in most runs: write outage
        --set redis.nodeTimeoutMs=5000 (redis.conf)

      trade-off: node timeout 5 s
      "
    `);
  });

  it('is undecided with too few runs', () => {
    const few = (of: ConfigurationRuns): ConfigurationRuns => ({
      ...of,
      faults: of.faults.slice(0, 2),
      loss: of.loss.slice(0, 2),
    });
    const { finding, text } = evaluate(few(measured(SHORT, 8800)), few(CURRENT));
    expect(finding).toBe('unclear');
    expect(text).toMatchInlineSnapshot(`
      "node timeout 5 s instead of 15 s: undecided
        median           current  [min, max]       new  [min, max]  change
        ? write outage    19.5 s  [19, 20 s]    7.95 s  [7.9, 8 s]       ~
            undecided: needs 5 runs
        ? bandwidth     5.2 kB/s              8.8 kB/s                   ~
            undecided: needs 5 runs
        fewer than 3 usable runs with the faults
        fewer than 3 usable runs with 5% loss
        no false positives in 2 runs with 5% loss
        --set redis.nodeTimeoutMs=5000 (redis.conf)

      undecided: node timeout 5 s
      "
    `);
    // The estimate uses the observed difference, which needs few runs; a tenth of it would need many.
    expect(runsToDecide(tuneResultsOf([CANDIDATE], [few(CURRENT), few(measured(SHORT, 8800))]))).toBeLessThan(8);
  });

  it('excludes runs on an overloaded host', () => {
    const late = measured([90_000, 90_000, 90_000, 90_000], 90_000);
    const flagged = late.faults.map((run) => ({ ...run, isOverloaded: true as const }));
    const changed = measured(SHORT, 8800);
    const { text } = evaluate({ ...changed, faults: [...changed.faults, ...flagged] });
    expect(text).toBe(evaluate(changed).text);
  });

  it('is not a saving if too few runs with faults count', () => {
    const silent = measured(SHORT, 2000);
    const { finding, text } = evaluate({ ...silent, faults: silent.faults.slice(0, 2) });
    expect(finding).toBe('unclear');
    expect(text).toMatchInlineSnapshot(
      `
      "node timeout 5 s instead of 15 s: undecided
        median           current        [min, max]     new  [min, max]   change
        ? write outage    20.3 s        [19, 22 s]  7.95 s  [7.9, 8 s]        ~
            undecided: needs 5 runs
        ✓ bandwidth     5.2 kB/s  [5.2, 5.21 kB/s]  2 kB/s              -61.5 %
        fewer than 3 usable runs with the faults
        no false positives in 6 runs with 5% loss
        --set redis.nodeTimeoutMs=5000 (redis.conf)

      undecided: node timeout 5 s
      "
    `,
    );
  });

  it('is not a saving if the outage may be longer', () => {
    const { finding } = evaluate(measured([12_000, 20_000, 35_000, 60_000, 21_000, 50_000], 2000));
    expect(finding).toBe('unclear');
  });

  it('reports no difference if all runs are equal', () => {
    const { finding, text } = evaluate(CURRENT);
    expect(finding).toBe('same');
    expect(lastLine(text)).toMatchInlineSnapshot(`"no tested value improves on the current settings"`);
  });
});
