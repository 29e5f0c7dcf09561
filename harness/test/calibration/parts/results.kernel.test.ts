/** What a check waits for, and what the result says about it. The times are wide enough for a busy host. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, type TestContext } from 'vitest';
import { READ_REPAIR, type RecoveryMetric } from '../../../../domain/model/results/recoveries.ts';
import type { RunVerdict } from '../../../../domain/model/verdict.ts';
import { whySystemCannotRun } from '../../../clusters/netns/requirements.testkit.ts';
import type { RunOptions, Step } from '../../../library/types.ts';
import { PARTITION, runParts } from './parts.testkit.ts';

const steps: readonly Step[] = [PARTITION, 'check'];
const upperBound = ({ recoveries = [] }: Pick<RunVerdict, 'recoveries'>, metric: RecoveryMetric) =>
  recoveries[0]?.times[metric]?.[1];

async function expectReadRepair(context: TestContext, options: RunOptions): Promise<void> {
  const slo = 'convergence_ms.max: "< 10s"';
  const { caveats, slos } = await runParts(context, 'read-repair', [0], { ...options, workload: ['register'], slo });
  expect(caveats).toContain(READ_REPAIR);
  // On a busy host, the reason names a stall first.
  expect(slos).toMatchObject([{ status: 'unknown', reason: expect.stringContaining(READ_REPAIR) }]);
}

const skipReason = await whySystemCannotRun('node', 'install Node.js');

describe.skipIf(skipReason).concurrent('a check', () => {
  it('counts the best-effort broadcasts that are missing, and does not time them', async (context) => {
    const { recoveries: [recovery] = [], runDir } = await runParts(context, 'broadcasts', [-1], { steps });
    expect(recovery?.missingBroadcasts).toBeGreaterThan(0);
    expect(recovery?.times).not.toHaveProperty('broadcasts_convergence_ms');
    expect((recovery?.atMs ?? 0) + 1000 + (recovery?.times.convergence_ms?.[1] ?? Infinity)).toBeLessThan(
      recovery?.checkedAtMs ?? 0,
    );
    expect(readFileSync(join(runDir ?? '', 'report.html'), 'utf8')).toMatch(
      /converged in .*: views .*, data .*, service .* best-effort broadcasts? had not .* pauses the load/,
    );
  });

  it('fails if only the requests of echo fail', async (context) => {
    const slo = 'recovery_ms.max: "< 2s"';
    const verdict = await runParts(context, 'service', [-1], { steps, workload: ['membership', 'echo'], slo });
    const reasonOf = (name: string) => verdict.properties.find((each) => each.name === name)?.reason;
    expect(reasonOf('steps')).toContain('echoes through n1, n2, n3 failed');
    expect(reasonOf('final-availability')).toContain('echoes through n1, n2, n3 still failed');
    expect([upperBound(verdict, 'service_convergence_ms'), verdict.slos[0]?.status === 'met']).toEqual([null, false]);
  });

  it('says if only reads repair the data', { retry: 2, tags: ['slow'] }, (context) =>
    expectReadRepair(context, { steps }),
  );
});

describe.skipIf(skipReason)('with other late parts, a check', { tags: ['slow'] }, () => {
  it('waits for reliable broadcasts', async (context) => {
    const verdict = await runParts(context, 'broadcasts', [2000], { steps }, { broadcast: 'reliable' });
    expect(upperBound(verdict, 'broadcasts_convergence_ms')).toBeGreaterThan(1900);
    expect(upperBound(verdict, 'recovery_ms')).toBeGreaterThan(1500);
  });

  it('sees views go wrong again', { retry: 2 }, async (context) => {
    expect(upperBound(await runParts(context, 'rumor', [2000], { steps }), 'views_convergence_ms')).toBeGreaterThan(
      1900,
    );
  });

  it('waits for preloaded keys', async (context) => {
    const restart: Step[] = [{ kill: 'n3', for: '1s', restartWithoutState: true }, 'check'];
    const verdict = await runParts(context, 'preload', [2500], { steps: restart, preload: 40, workload: ['register'] });
    expect(upperBound(verdict, 'data_convergence_ms')).toBeGreaterThan(2400);
  });

  it('asks a member that was still leaving when the check began', async (context) => {
    const leaving: Step[] = [{ leave: 'n3', for: '100ms' }, 'check'];
    const lifecycle = { leaveSignal: 'SIGINT' };
    const { properties } = await runParts(
      context,
      'leave',
      [1000],
      { steps: leaving, workload: ['membership'] },
      { lifecycle },
    );
    expect(properties.find(({ name }) => name === 'steps')).toMatchObject({ verdict: 'valid' });
  });

  it('is not needed to say that only reads repair the data', { retry: 2 }, (context) =>
    expectReadRepair(context, { partition: 'one', time: '4s' }),
  );

  it('is not needed to name the parts, of which the service is then not observed', async (context) => {
    const {
      recoveries = [],
      caveats = [],
      metrics,
    } = await runParts(context, 'data', [400], { partition: 'one', time: '4s' });
    expect(recoveries).toMatchObject([{ unobserved: ['service'] }]);
    expect(Object.keys(metrics).filter((key) => /^\w+_convergence_ms/.test(key))).toEqual([
      'views_convergence_ms',
      'data_convergence_ms',
    ]);
    expect(caveats).not.toContain(READ_REPAIR);
  });
});
