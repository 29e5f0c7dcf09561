/** Flaws in a store's data, seen through an adapter that declares nothing about it. */
// @module-tag slow
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { readMetric } from '../../../domain/model/results/measurements.ts';
import { netnsSkipReason } from '../../clusters/netns/requirements.testkit.ts';
import { retryIfOverloaded } from '../e2e/overload.testkit.ts';
import { fixture, hearsay, useNemesis } from './adoption.testkit.ts';

const skipReason = (await netnsSkipReason('root')) && (await netnsSkipReason('rootless'));
const nemesis = useNemesis();

async function expectExit(expected: number, adapter: string, workloads: string, flaw: string, ...flags: string[]) {
  const run = await retryIfOverloaded(
    async () => {
      const { code, output, verdict } = await nemesis(
        adapter,
        '--workload',
        workloads,
        '--set',
        `service.flaw=${flaw}`,
        '--time',
        '7s',
        ...flags,
      );
      return { ...verdict(), code, output };
    },
    ({ code }) => code === expected,
  );
  expect(run.code, run.output).toBe(expected);
  return {
    ...run,
    verdictsOf: (property: string) =>
      run.properties.filter(({ name }) => name === property).map(({ verdict }) => verdict),
  };
}

describe.skipIf(skipReason !== undefined).concurrent('a store', () => {
  it('that replicates nothing never converges', async () => {
    const run = await expectExit(1, 'adapter.mjs', 'register', 'drop');
    expect(run.verdictsOf('convergence')).toEqual(['invalid']);
    expect(readMetric(run, 'convergence_ms.max')?.high).toBe(Infinity);
  });

  it('with 3 s of lag loses neither keys nor numbers, and misses an SLO of 2 s', async () => {
    const run = await expectExit(
      3,
      'adapter.mjs',
      'register,g-set',
      'late',
      '--strict',
      '--slo',
      fixture('convergence.yaml'),
    );
    expect(run.verdictsOf('lost-writes')).toEqual(['valid', 'valid']);
  });

  it('that loses writes fails a strict run, and its replay too', async () => {
    const flags = ['--workload', 'g-set', '--set', 'service.flaw=drop', '--time', '7s', '--strict'];
    const { out, output, verdict } = await nemesis('adapter.mjs', ...flags);
    expect(verdict().properties.find(({ name }) => name === 'lost-writes')?.verdict, output).toBe('invalid');
    const replay = ['--system', fixture('adapter.mjs'), '--cluster', 'netns', '--property', 'lost-writes'];
    for (const path of [out, join(out, 'plan.json')]) {
      const replayed = await hearsay('replay', path, ...replay);
      expect(replayed.code, replayed.output).toBe(1);
    }
  });

  it('that returns garbage is invalid', async () => {
    const run = await expectExit(1, 'adapter.mjs', 'register', 'garble');
    expect(run.verdictsOf('phantom-values')).toEqual(['invalid']);
  });
});

describe.skipIf(skipReason !== undefined)('an adapter', () => {
  const slo = ['--slo', fixture('propagation.yaml')];

  it.concurrent('shows a lag in write propagation', async () => {
    const run = await expectExit(3, 'all-data.mjs', 'register', 'late', ...slo);
    const { high } = readMetric(run, 'write_all_ms.p95') ?? {};
    expect(high).toBeGreaterThan(3000);
    expect(high).toBeLessThan(Infinity);
  });

  it.concurrent('without probes has its writes read back for an SLO', async () => {
    await expectExit(0, 'no-probes.mjs', 'register', 'none', ...slo);
  });

  it.concurrent.each(['drop', 'garble'])(
    'that opts out passes with the flaw %s, and its reasons are shown',
    async (flaw) => {
      const run = await expectExit(0, 'skips-checks.mjs', 'register', flaw);
      expect(run.output).toMatch(/separate\s+caches.*values\s+are\s+hashed/s);
    },
  );
});
