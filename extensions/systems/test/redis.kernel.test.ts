/**
 * Runs a real Redis Cluster through the CLI: a crashed master fails over, unless all wall clocks were set back; members
 * leave and restart.
 */
// @module-tag slow
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { OVERLOADED } from '../../../domain/model/recorded/overload.ts';
import { readMetric } from '../../../domain/model/results/measurements.ts';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { SystemTestRunner } from '../../../harness/adapters/driver/system-runs.testkit.ts';
import { whySystemCannotRun } from '../../../harness/clusters/netns/requirements.testkit.ts';
import { readKnownFailure } from '../known-failures/known-failures.ts';

const isX64 = process.arch === 'x64';
if (!isX64) console.error('SKIPPED: a real Redis Cluster: needs x86-64, to turn its clocks');
const skipReason = isX64 ? await whySystemCannotRun('redis-server', 'apt-get install redis-server') : 'x86-64';

const whyUnknown = ({ properties }: RunVerdict): string =>
  properties.flatMap(({ name, verdict, reason }) => (verdict === 'unknown' ? `${name}: ${reason}` : [])).join('\n');

describe.skipIf(skipReason !== undefined)('six real Redis Cluster members', () => {
  let runs: SystemTestRunner;
  beforeAll(async () => {
    runs = await SystemTestRunner.create();
  });
  afterAll(() => runs?.end());

  it.each([
    ['replace a crashed master', [], 'valid'],
    // Seen in Redis 7.0.15 and 8.2.3, and in Valkey 9.1.2; redis/redis issue 6416 reports the same steps. A member is
    // pinged only once its last pong is old enough, and that pong's timestamp is now in the future.
    ['do not detect its crash after all wall clocks went back by an hour', ['--clock-skew', '-1h'], 'invalid'],
  ] as const)('%s', async (_, clocks, expected) => {
    const flags = ['--system', 'redis', '--profile', 'quick', '--time', '25s', '--kill', 'n1', ...clocks];
    const first = await runs.run(...flags);
    // A stall of the host could explain a late detection, so such a run shows nothing either way.
    const isSpoilt = first.verdictOf('detection') === 'unknown' && whyUnknown(first.verdict).includes(OVERLOADED);
    const { verdictOf, verdict } = isSpoilt ? await runs.run(...flags) : first;
    expect(verdictOf('fault-effect')).toBe('valid');
    expect(verdictOf('phantom-values')).toBe('valid');
    expect([verdictOf('detection'), verdictOf('failover')], whyUnknown(verdict)).toEqual([expected, expected]);
    if (expected !== 'valid') return;
    // The probes agree with how long the members' own views left the slots without a master.
    const unservedMs = verdict.serving?.unserved?.forMs ?? Number.NaN;
    const { low = 0, high = 0 } = readMetric(verdict, 'write_outage_ms') ?? {};
    const marginMs = 500 + (verdict.stalledMs ?? 0);
    expect(low).toBeLessThan(unservedMs + marginMs);
    expect(low).toBeGreaterThan(unservedMs - 2 * marginMs);
    expect(high).toBeGreaterThan(unservedMs - marginMs);
  });

  it('find each other after a rolling replacement, but never if all are replaced at the same time', {}, async () => {
    const { plan, remedy: workaround } = await readKnownFailure('redis-alone-at-new-addresses');
    for (const [replaced, expected] of [
      [workaround.plan, 'valid'],
      [plan, 'invalid'],
    ] as const) {
      const file = join(runs.root, `${expected}.json`);
      writeFileSync(file, JSON.stringify(replaced));
      const { lines, verdictOf } = await runs.run('--plan', file);
      expect([verdictOf('fault-effect'), verdictOf('convergence')]).toEqual(['valid', expected]);
      const moved = lines.flatMap((line) => (line.type === 'member' && line.address !== undefined ? [line] : []));
      expect(new Set(moved.map(({ address }) => address)).size).toBe(6);
    }
  });

  it('never serve the slots of a master that is back without its state within a second', {}, async () => {
    const file = join(runs.root, 'back-empty.json');
    writeFileSync(file, JSON.stringify((await readKnownFailure('redis-master-back-empty')).plan));
    const { verdict, lines } = await runs.run('--plan', file);
    // An overloaded host turns the violation into `unknown`, but never removes it.
    expect(verdict.properties.find(({ name }) => name === 'final-availability')?.violations).toBe(1);
    expect(lines.filter((line) => line.type === 'observe' && line.kind === 'status' && line.status === 'dead')).toEqual(
      [],
    );
  });

  it("promote a replica on an operator's request", async () => {
    const { plan } = await readKnownFailure('redis-dead-master-unnoticed');
    const targets = plan.members.map(({ name }) => name);
    const promote = { id: 'promote', type: 'operator', step: 'promote', targets, atMs: 2000, untilMs: 6000 };
    const file = join(runs.root, 'promote.json');
    const quiescence = { ...plan.closing, healAtMs: 8000 };
    const faults = [{ ...promote, role: 'replica', howMany: 'one' }];
    writeFileSync(file, JSON.stringify({ ...plan, closing: quiescence, faults, operations: [], workloads: [] }));
    const { lines, verdictOf } = await runs.run('--plan', file);
    expect([verdictOf('fault-effect'), verdictOf('needless-failover')]).toEqual(['valid', 'valid']);
    const [found] = lines.flatMap((line) => (line.type === 'fault' && line.found !== undefined ? line.found : []));
    const serving = lines.flatMap((line) => (line.type === 'observe' && line.kind === 'owner' ? [line.owner] : []));
    expect(serving).toContain(found);
  });

  it('let a master hand over its slots, leave, and rejoin as a replica', async () => {
    const { plan } = await readKnownFailure('redis-dead-master-unnoticed');
    const leave = { id: 'leave', type: 'leave', targets: ['n1'], rejoin: true, atMs: 2000, untilMs: 9000 };
    const file = join(runs.root, 'leave.json');
    const quiescence = { ...plan.closing, healAtMs: 15_000 };
    writeFileSync(
      file,
      JSON.stringify({ ...plan, closing: quiescence, faults: [leave], operations: [], workloads: [] }),
    );
    const { lines, verdictOf } = await runs.run('--plan', file);
    expect([verdictOf('fault-effect'), verdictOf('convergence')]).toEqual(['valid', 'valid']);
    const owners = lines.flatMap((line) => (line.type === 'observe' && line.kind === 'owner' ? [line] : []));
    const selfReported = owners.filter(({ member, owner }) => member === owner);
    expect(selfReported.map(({ owner }) => owner).sort()).toEqual(['n1', 'n2', 'n3', 'n4']);
    expect(selfReported.at(-1)?.owner).toBe('n4');
  });
});
