/** Operator steps that fail halfway and are tried again, and a preloaded state, on real processes. */
// @module-tag slow
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';
import { SystemTestRunner } from './system-runs.testkit.ts';

const skipReason = await whySystemCannotRun('redis-server', 'apt-get install redis-server');
const example = (file: string) => fileURLToPath(new URL(`../../../examples/replacement/${file}`, import.meta.url));

describe.skipIf(skipReason !== undefined)('operator steps on real members', () => {
  let runs: SystemTestRunner;
  beforeAll(async () => {
    runs = await SystemTestRunner.create();
  });
  afterAll(() => runs?.end());

  it('a preloaded Redis Cluster gets two racing failovers, and rejects a third as redundant', async () => {
    const flags = ['--system', 'redis', '--profile', 'quick', '--time', '4s', '--preload', '500'];
    const { lines, verdictOf } = await runs.run(...flags, '--operator', 'promote + force-failover then promote');
    const results = lines.flatMap((line) =>
      line.type === 'observe' && line.kind === 'operator' ? [line.response] : [],
    );
    expect([results.length, results.at(-1)]).toEqual([3, 'rejected']);
    expect(['fault-effect', 'preload', 'no-crash'].map(verdictOf)).toEqual(['valid', 'valid', 'valid']);
  });

  it('a new member replaces a dead one at its second try', async () => {
    const { lines, verdictOf } = await runs.run('--system', example('adapter.mjs'), '--plan', example('plan.json'));
    const lives = lines.flatMap((line) =>
      line.type === 'member' && line.member === 'n4' && line.event === 'up' ? line.life : [],
    );
    expect(lives).toEqual([2]);
    expect(lines).toContainEqual(
      expect.objectContaining({ kind: 'status', member: 'n1', subject: 'n3', status: 'left' }),
    );
    expect(verdictOf('fault-effect')).toBe('valid');
  });
});
