/** Addresses that change hands between real processes. */
// @module-tag slow
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';
import { SystemTestRunner } from './system-runs.testkit.ts';

const skipReason = await whySystemCannotRun('serf', 'apt-get install serf');

describe.skipIf(skipReason !== undefined)('reused addresses of Serf', () => {
  let runs: SystemTestRunner;
  beforeAll(async () => {
    runs = await SystemTestRunner.create();
  });
  afterAll(() => runs?.end());

  /** Runs a plan with these faults, which ends a second after the heal. */
  function run(settings: object, members: readonly string[], faults: readonly object[]) {
    const file = join(runs.root, 'plan.json');
    const stored = new URL('../../test/compat/f8a873a/run-serf/plan.json', import.meta.url);
    const base = JSON.parse(readFileSync(stored, 'utf8'));
    const [channel] = base.channels;
    const fast = { profile: 'local', retryIntervalMs: 200, reconnectIntervalMs: 200 };
    const plan = {
      ...base,
      members: members.map((name) => ({ name, startAtMs: 0 })),
      channels: [{ ...channel, settings: { ...channel.settings, ...fast, ...settings } }],
      operations: [],
      faults,
      closing: { healAtMs: 9000, pollEveryMs: 250, deadlineMs: 1000 },
    };
    writeFileSync(file, JSON.stringify(plan));
    return runs.run('--plan', file);
  }
  const remove = { type: 'remove', id: 'remove', targets: ['n3'], graceMs: 0, atMs: 200, untilMs: 400 };

  it.each([
    [false, 'invalid'],
    [true, 'valid'],
  ])('with encrypt=%s, a foreign member makes cluster-isolation %s', async (encrypt, verdict) => {
    const { verdictOf } = await run({ encrypt }, ['n1', 'n2', 'n3'], [{ ...remove, foreignMember: true }]);
    expect(verdictOf('cluster-isolation')).toBe(verdict);
  });

  it('a partition follows the member, and not the address', async () => {
    const cuts = [
      { from: ['n3', 'n2'], to: ['n1'] },
      { from: ['n1'], to: ['n3', 'n2'] },
    ];
    const { lines } = await run(
      {},
      ['n1', 'n2', 'n3', 'n4'],
      [
        { type: 'partition', id: 'partition', shape: 'chosen', cuts, atMs: 100, untilMs: 9000 },
        remove,
        { type: 'add', id: 'add', targets: ['n4'], addressOf: { n4: 'n3' }, after: 'remove', atMs: 400, untilMs: 600 },
      ],
    );
    expect(lines).toContainEqual(expect.objectContaining({ member: 'n4', event: 'up', address: '198.18.1.3' }));
    // n1 can learn of n4 only from n4 itself, at the address that was cut off while n3 had it.
    const beforeHeal = lines.filter((line) => line.type === 'observe' && line.time < 9e9);
    expect(beforeHeal).toContainEqual(expect.objectContaining({ member: 'n1', subject: 'n4', status: 'alive' }));
  });
});
