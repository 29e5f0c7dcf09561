/** Runs Tarantool's real SWIM through the CLI: members detect a crash and report incarnations. */
// @module-tag slow
import { expect, it } from 'vitest';
import { SystemTestRunner } from '../../../harness/adapters/driver/system-runs.testkit.ts';
import { whySystemCannotRun } from '../../../harness/clusters/netns/requirements.testkit.ts';

const skipReason = await whySystemCannotRun('tarantool', 'apt-get install tarantool');

it.skipIf(skipReason !== undefined)(
  'five members detect a crash, and accept the member again after its restart',
  async () => {
    const runs = await SystemTestRunner.create();
    try {
      const flags = ['--system', 'tarantool', '--profile', 'quick', '--time', '25s', '--kill', 'n1'];
      const { lines, verdictOf } = await runs.run(...flags);
      expect(['fault-effect', 'detection', 'convergence'].map(verdictOf)).toEqual(Array(3).fill('valid'));
      const observations = lines.flatMap((line) =>
        line.type === 'observe' && line.kind === 'status' && line.member === 'n2' && line.subject === 'n1'
          ? [line]
          : [],
      );
      const [first, last] = [observations[0], observations.at(-1)];
      expect(observations.map(({ status }) => status)).toContain('dead');
      // A restart begins a new generation.
      expect(last?.incarnation).toBeGreaterThan(first?.incarnation ?? 0);
    } finally {
      await runs.end();
    }
  },
);
