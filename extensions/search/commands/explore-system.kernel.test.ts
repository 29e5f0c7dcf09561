/** A search against real Serf runs random plans, and leaves nothing behind however it ends. */
// @module-tag slow
import { spawn } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ROOT, until } from '../../../harness/clusters/common/context.testkit.ts';
import { netnsSkipReason, TestMachine } from '../../../harness/clusters/netns/requirements.testkit.ts';
import { hasProgram } from '../../../harness/clusters/requirements.ts';
import { watchHostLoad } from '../../../harness/test/e2e/host-load.testkit.ts';
import type { SearchRecord } from '../systems/search-record.ts';

const skipReason = !hasProgram(process.env, 'serf')
  ? 'apt-get install serf'
  : (await netnsSkipReason('root')) && (await netnsSkipReason('rootless'));
if (skipReason !== undefined) console.error(`SKIPPED: a search in real Serf: ${skipReason}`);

const MAX_DISCARDED = 4;

/** Returns what the search in this directory has counted so far. */
function recordIn(out: string): Pick<SearchRecord, 'runs' | 'held' | 'void' | 'finds'> {
  const path = join(out, 'search.json');
  return existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')).record : { runs: 0, held: 0, void: 0, finds: [] };
}

describe.skipIf(skipReason !== undefined)('a search against a real system', () => {
  let root = '';
  let machine: TestMachine;
  beforeAll(async () => {
    root = mkdtempSync(join(tmpdir(), 'hearsay-explore-'));
    machine = await TestMachine.create();
  });
  afterAll(async () => {
    await machine?.end();
    rmSync(root, { recursive: true, force: true });
  });

  const start = (out: string, ...flags: readonly string[]) => {
    const call = ['explore', '--system', 'serf', '--profile', 'quick', '--seed', 'test', '--out', out, ...flags];
    const [file = '', ...args] = [...machine.prefix, process.execPath, join(ROOT, 'dist', 'cli.js'), ...call];
    const child = spawn(file, args, { env: { ...process.env, ...machine.mark }, stdio: ['ignore', 'pipe', 'pipe'] });
    let output = '';
    const collect = (chunk: Buffer): void => {
      output += chunk.toString();
    };
    for (const stream of [child.stdout, child.stderr]) stream.on('data', collect);
    const ended = new Promise<number | null>((resolve) => child.on('close', resolve));
    return { child, ended, output: () => output };
  };

  /** A process that was killed may outlast the controller by a moment. */
  const untilAllGone = (): Promise<void> =>
    until(async () => (await machine.survivors()).length === 0, 'every process of the search is gone');

  it('runs fault-free plans, finds nothing, and resumes in the same directory', async () => {
    const out = join(root, 'still');
    const flags = ['--faults', 'none', '--time', '2s', '--for', '1s', '--parallel', '1'];
    for (const plans of [1, 2]) {
      const { ended, output } = start(out, ...flags);
      expect([0, 2], output()).toContain(await ended);
      const record = recordIn(out);
      if (record.void === 0) expect(output()).toMatch(/^valid: no violation; /m);
      await untilAllGone();
      expect(record.held + record.void, output()).toBe(plans);
      expect(record.finds).toEqual([]);
    }
  });

  it('reuses the members if the previous plan left the cluster healthy', async (context) => {
    const skipIfOverloaded = watchHostLoad(context);
    const out = join(root, 'kept');
    const { child, ended, output } = start(out, '--faults', 'none', '--time', '2s', '--for', '10m', '--parallel', '1');
    // A plan that met an overloaded host is discarded with its cluster, so wait for two in a row that held.
    const afterPlans = [{ held: 0, members: [] as string[] }];
    const heldTwice = (): boolean => recordIn(out).held - (afterPlans.at(-3)?.held ?? Infinity) === 2;
    try {
      while (!heldTwice()) {
        skipIfOverloaded(recordIn(out).void >= MAX_DISCARDED);
        expect(recordIn(out).void, output()).toBeLessThan(MAX_DISCARDED);
        await until(() => recordIn(out).runs >= afterPlans.length, 'a plan has ended', 120_000);
        const { held } = recordIn(out);
        const members = (await machine.survivors()).filter((program) => /^\d+ serf agent/.test(program));
        afterPlans.push({ held, members: members.sort() });
      }
    } finally {
      child.kill('SIGINT');
      await ended;
    }
    const [first, second] = afterPlans.slice(-2);
    expect(first?.members, output()).toHaveLength(6);
    expect(second?.members).toEqual(first?.members);
    await untilAllGone();
  });

  it('leaves nothing behind after SIGKILL, even with five clusters', async () => {
    const before = await machine.state();
    const out = join(root, 'killed');
    const { child, ended, output } = start(out, '--parallel', '5', '--for', '10m');
    const members = async (): Promise<number> =>
      (await machine.survivors()).filter((program) => program.includes('serf agent')).length;
    await until(async () => (await members()) > 6, 'members of several clusters run');
    expect(existsSync(join(out, 'runs')), output()).toBe(true);
    child.kill('SIGKILL');
    await ended;
    await untilAllGone();
    expect(await machine.state()).toBe(before);
  });
});
