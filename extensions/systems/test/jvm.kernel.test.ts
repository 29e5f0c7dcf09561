/**
 * Runs real Cassandra and Pekko Cluster through the CLI: members detect a crash, converge, and keep all acknowledged
 * writes.
 */
// @module-tag slow
import { describe, expect, it } from 'vitest';
import type { AnySystem } from '../../../domain/model/system.ts';
import { SystemTestRunner } from '../../../harness/adapters/driver/system-runs.testkit.ts';
import { whySystemCannotRun } from '../../../harness/clusters/netns/requirements.testkit.ts';
import { cassandra } from '../adapters/cassandra/cassandra.ts';
import { pekko } from '../adapters/pekko/pekko.ts';

const SYSTEMS: readonly (readonly [system: AnySystem, time: string])[] = [
  [pekko, '40s'],
  [cassandra, '70s'],
];

describe.each(SYSTEMS)('$name', async (system, time) => {
  const skipReason = await whySystemCannotRun(system.program, system.install);

  it.skipIf(skipReason !== undefined)('three members detect that one has crashed', async () => {
    const runs = await SystemTestRunner.create();
    try {
      const flags = ['--system', system.name, '--profile', 'quick', '--members', '3', '--time', time, '--kill', 'n3'];
      const { verdictOf } = await runs.run(...flags);
      const properties = ['fault-effect', 'convergence', 'lost-writes', 'phantom-values'];
      expect(properties.map((name) => [name, verdictOf(name)])).toEqual(properties.map((name) => [name, 'valid']));
      expect(verdictOf('detection')).not.toBe('invalid');
    } finally {
      await runs.end();
    }
  });
});
