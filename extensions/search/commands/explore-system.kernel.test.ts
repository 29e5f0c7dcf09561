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

const skipReason = !hasProgram(process.env, 'serf')
  ? 'apt-get install serf'
  : (await netnsSkipReason('root')) && (await netnsSkipReason('rootless'));
if (skipReason !== undefined) console.error(`SKIPPED: a search in real Serf: ${skipReason}`);

describe.skipIf(skipReason !== undefined)('a search against a real system', { timeout: 240_000 }, () => {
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

  it('runs fault-free plans, finds nothing, and resumes in the same directory', async () => {
    const out = join(root, 'still');
    const flags = ['--faults', 'none', '--time', '2s', '--for', '1s', '--worlds', '1'];
    for (const plans of [1, 2]) {
      const { ended, output } = start(out, ...flags);
      expect([0, 2], output()).toContain(await ended);
      const { record } = JSON.parse(readFileSync(join(out, 'search.json'), 'utf8'));
      expect(record.held + record.void, output()).toBe(plans);
      expect(record.finds).toEqual([]);
    }
  });

  it('reuses the members if the previous plan left the cluster healthy', async () => {
    const flags = ['--faults', 'none', '--time', '2s', '--for', '20s', '--worlds', '1'];
    const { ended, output } = start(join(root, 'kept'), ...flags);
    const members = new Set<string>();
    const pollTimer = setInterval(async () => {
      for (const program of await machine.survivors()) if (/^\d+ serf agent/.test(program)) members.add(program);
    }, 200);
    expect(await ended, output()).toBe(0);
    clearInterval(pollTimer);
    expect(output()).toMatch(/^valid: no violation; ([2-9]|\d\d) plans in /m);
    expect(members.size).toBe(6);
    expect(await machine.survivors()).toEqual([]);
  });

  it('leaves nothing behind after SIGKILL, even with five clusters', async () => {
    const before = await machine.state();
    const out = join(root, 'killed');
    const { child, ended, output } = start(out, '--worlds', '5', '--for', '10m');
    const members = async (): Promise<number> =>
      (await machine.survivors()).filter((program) => program.includes('serf agent')).length;
    await until(async () => (await members()) > 6, 'members of several clusters run');
    expect(existsSync(join(out, 'runs')), output()).toBe(true);
    child.kill('SIGKILL');
    await ended;
    await until(async () => (await machine.survivors()).length === 0, 'every process of the search is gone');
    expect(await machine.state()).toBe(before);
  });
});
