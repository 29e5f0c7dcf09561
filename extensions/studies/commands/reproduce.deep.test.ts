import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { Distribution } from '../../../domain/facts/metrics/distribution.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import type { BatchRunResult } from '../../../harness/app/execution/run-once.ts';
import { parseProperty } from '../../../harness/app/options/parse-property.ts';
import { callCli } from '../../../harness/cli/call-cli.testkit.ts';
import { errorLine } from '../../../harness/cli/wording.testkit.ts';
import {
  knownFailureNames,
  readKnownFailure,
  resolveFailureNames,
} from '../../systems/known-failures/known-failures.ts';
import { exitCodeOf, overview, type ReproductionCounts, resultOf } from '../reproduce/summary.ts';

const NO_RUNS = { broken: 0, held: 0, unknown: 0 };

describe('the catalog of known failures', () => {
  it('has complete entries, each with a control that differs from the plan', async () => {
    for (const name of knownFailureNames()) {
      const failure = await readKnownFailure(name);
      for (const key of ['title', 'note', 'seenIn', 'upstream', 'controlIs'] as const)
        expect(failure[key], `${name}: ${key}`).toMatch(/\S/);
      expect(failure.upstream).toContain(': https://');
      expect(failure.remedy.text, name).toMatch(/^[A-Z].*\.$/);
      // A workaround is either tested (by a separate plan or the control) or cited from the system's documentation.
      if (failure.remedy.source !== undefined) expect(failure.remedy.source).toMatch(/^https:/);
      if (failure.remedy.plan !== undefined) expect(failure.remedy.plan).not.toEqual(failure.plan);
      if (!failure.property.includes(' ')) expect(parseProperty(failure.property)).toBe(failure.property);
      expect(failure.control).not.toEqual(failure.plan);
      const systems = [failure.plan, failure.control].map(({ channels }) => channels.map(({ protocol }) => protocol));
      expect(systems[0]).toEqual(systems[1]);
    }
  });

  it('lists each failure with its workaround', async () => {
    const { code, stdout } = await callCli('reproduce');
    expect(code).toBe(0);
    for (const name of knownFailureNames()) expect(stdout).toMatch(new RegExp(`^${name}\\n  \\S`, 'm'));
    // Each has a workaround.
    expect(stdout.match(/^ {2}workaround: [A-Z]/gm)).toHaveLength(knownFailureNames().length);
  });

  it("selects all failures of a system by the system's name", () => {
    expect(resolveFailureNames('redis').length).toBeGreaterThan(1);
    expect(resolveFailureNames('redis').every((name) => name.startsWith('redis-'))).toBe(true);
    expect(resolveFailureNames('serf-new-address')).toEqual(['serf-new-address']);
    expect(() => resolveFailureNames('reddis')).toThrowErrorMatchingInlineSnapshot(
      `[UserError: no known failure has this name (given: reddis); did you mean redis? use one of alertmanager, cassandra, consul, pekko, redis, serf, tarantool, alertmanager-clusters-merge, alertmanager-ended-silence-restored, alertmanager-ended-silence-returns, alertmanager-rollout-loses-silences, alertmanager-silence-not-ended, alertmanager-silences-lost-in-power-cut, alertmanager-tls-crash-undetected, cassandra-changes-without-effect, cassandra-clock-was-ahead, consul-healthy-server-leaving, consul-rolling-restart-without-leader, consul-scale-down-loses-quorum, pekko-two-crashes-end-all, redis-address-reused-by-other-cluster, redis-alone-at-new-addresses, redis-clock-of-one-master, redis-cut-off-master-loses-writes, redis-dead-master-unnoticed, redis-handover-stops-writes, redis-master-back-empty, redis-old-replica-not-promoted, redis-removed-member-returns, redis-restart-empties-replica, redis-rollout-leaves-ghosts, redis-shutdown-without-failover, redis-slotless-masters, redis-swapped-addresses, serf-alone-after-crash, serf-alone-after-outage, serf-first-member-alone, serf-living-member-left, serf-new-address, serf-rollout-shuts-agents-down, serf-split-after-reconnect-timeout, tarantool-death-unnoticed]`,
    );
  });

  it('summarizes several failures with a line and a workaround for each', async () => {
    const failure = await readKnownFailure('redis-restart-empties-replica');
    const passed = { ...NO_RUNS, held: 2 };
    const counts = { plan: { ...NO_RUNS, broken: 2 }, control: passed, remedy: passed, interrupted: false };
    const other = await readKnownFailure('serf-new-address');
    // It is unknown whether the workaround helps.
    expect(exitCodeOf({ ...counts, remedy: { ...NO_RUNS, unknown: 2 } })).toBe(2);
    const text = overview([
      { failure, counts },
      { failure: other, counts: { ...counts, plan: passed, remedy: NO_RUNS } },
    ]);
    expect(text).toMatchInlineSnapshot(`
      "Redis Cluster, Valkey: a master that restarts immediately wipes its replica
        reproduced; violated in 2 of 2 runs
        workaround: Set appendonly yes on all members, so that a master restarts with its data. (tested:
          lost-writes violated in 0 of 2 runs)

      Serf: a member that restarts at a new address stays marked failed for most of a minute
        failed: not reproduced in 2 runs; try --runs 5; violated in 0 of 2 runs
        workaround: Restart members at their old addresses. (tested: return_ms.max < 20s violated in 0 of
          2 runs)

      reproduced: 1 of 2 known failures
      "
    `);
  });
});

it('evaluates a threshold on a metric like a property', async () => {
  const failure = await readKnownFailure('serf-new-address');
  const resultForRejoin = (ms: number, load: Partial<BatchRunResult> = {}): PropertyResult | undefined => {
    const times = new Distribution();
    times.record(ms);
    return resultOf(failure, { properties: [], metrics: { return_ms: times.metric('ms') }, ...load });
  };
  expect(resultForRejoin(53_000)).toMatchObject({ verdict: 'invalid', reason: 'measured: 53 s' });
  expect(resultForRejoin(7)).toMatchObject({ verdict: 'valid' });
  expect(resultForRejoin(53_000, { isOverloaded: true })).toMatchObject({ verdict: 'invalid' });
  expect(resultForRejoin(53_000, { stall: 'a stall', withoutStalls: { 'return_ms.max': 7 } })).toBeUndefined();
  // If the member never rejoined, there is no measurement to evaluate.
  expect(resultOf(failure, { properties: [], metrics: {} })).toBeUndefined();
});

describe('the exit code of reproduce', () => {
  const code = (counts: Partial<ReproductionCounts>) =>
    exitCodeOf({
      plan: { ...NO_RUNS, broken: 2 },
      control: { ...NO_RUNS, held: 2 },
      remedy: NO_RUNS,
      interrupted: false,
      ...counts,
    });

  it('is 0 only if the failure reproduced and the control passed every time', () => {
    expect(code({})).toBe(0);
    expect(code({ plan: { broken: 1, held: 1, unknown: 0 } })).toBe(0);
    expect(code({ plan: { ...NO_RUNS, held: 2 } })).toBe(1);
    expect(code({ control: { broken: 1, held: 1, unknown: 0 } })).toBe(1);
    expect(code({ remedy: { broken: 1, held: 1, unknown: 0 } })).toBe(1);
    expect(code({ control: { broken: 0, held: 1, unknown: 1 } })).toBe(2);
    expect(code({ plan: { broken: 0, held: 1, unknown: 1 } })).toBe(2);
    expect(code({ interrupted: true })).toBe(130);
  });
});

describe('usage errors', () => {
  const dir = mkdtempSync(join(tmpdir(), 'hearsay-reproduce-'));
  afterAll(() => rmSync(dir, { recursive: true, force: true }));

  it('are reported in one line', async () => {
    const nonExecutable = join(dir, 'no-program');
    writeFileSync(nonExecutable, '');
    chmodSync(nonExecutable, 0o644);
    const calls: [string[], string[]][] = [
      [['reproduce', 'serf-eats-homework'], ['serf-eats-homework']],
      [['reproduce', '--runs', '2'], ['--runs']],
      [['reproduce', 'serf-alone-after-crash', '--binary', nonExecutable], ['--binary']],
      [['reproduce', 'serf-alone-after-crash', '--runs', '0'], ['--runs']],
      [
        ['nemesis', '--binary', nonExecutable],
        ['--binary', '--system'],
      ],
    ];
    for (const [argv, message] of calls) {
      const { code, stdout, stderr } = await callCli(...argv);
      expect([code, stdout]).toEqual([64, '']);
      for (const name of message) expect(stderr).toContain(name);
      expect(errorLine(stderr)).toMatchSnapshot();
      expect(stderr.trim().split('\n')).toHaveLength(1);
    }
  });
});
