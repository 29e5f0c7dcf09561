/** `capacity --system` measures real Redis clusters, and reuses its stored runs. */
// @module-tag slow
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it, onTestFinished } from 'vitest';
import { OVERLOADED } from '../../../domain/model/recorded/overload.ts';
import type { CapacityRow } from '../../capacity/rows.ts';
import { ROOT } from '../../clusters/common/context.testkit.ts';
import { netnsSkipReason } from '../../clusters/netns/requirements.testkit.ts';
import { hasProgram } from '../../clusters/requirements.ts';
import { watchHostLoad } from '../../test/e2e/host-load.testkit.ts';

const skipReason = !hasProgram(process.env, 'redis-server')
  ? 'apt-get install redis-server'
  : (await netnsSkipReason('root')) && (await netnsSkipReason('rootless'));
if (skipReason !== undefined) console.error(`SKIPPED: the capacity of real Redis: ${skipReason}`);

it.skipIf(skipReason !== undefined)('measures real clusters, and resumes', async (context) => {
  const skipIfOverloaded = watchHostLoad(context);
  const cwd = mkdtempSync(join(tmpdir(), 'hearsay-capacity-'));
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true }));
  writeFileSync(join(cwd, 'redis.conf'), 'cluster-node-timeout 2000\nloadmodule /absent/search.so\n');
  const flags = '--system redis --config redis.conf --profile quick --members 3,6 --runs 1 --time 4s --out out --json';
  const capacity = (...more: string[]) =>
    execa(process.execPath, [join(ROOT, 'dist', 'cli.js'), 'capacity', ...flags.split(' '), ...more], {
      cwd,
      reject: false,
    });

  const first = await capacity();
  skipIfOverloaded(first.exitCode !== 0 && first.stderr.includes(OVERLOADED));
  expect(first.exitCode, first.stderr).toBe(0);
  const rows: CapacityRow[] = JSON.parse(first.stdout).rows;
  const at = (members: number, figure: string, scope = ''): number =>
    rows.find((row) => row.members === members && row.figure === figure && row.scope === scope)?.median ?? Number.NaN;
  expect(new Set(rows.map(({ basis }) => basis))).toEqual(new Set(['measured']));
  // Each member pings each other one about once a second, with over 2 kB.
  expect(at(3, 'bytes_per_member_second')).toBeGreaterThan(2000);
  expect(at(6, 'bytes_per_member_second')).toBeGreaterThan(at(3, 'bytes_per_member_second'));
  expect(at(6, 'wire_bytes_per_member_second')).toBeGreaterThan(at(6, 'bytes_per_member_second'));
  expect(at(6, 'peak_wire_bytes_per_second', 'after:kill')).toBeGreaterThan(at(6, 'wire_bytes_per_member_second'));
  expect(at(6, 'detection_ms.max')).toBeGreaterThan(1000);
  const files = ['capacity.html', 'capacity.csv', 'summary.md'].map((name) =>
    readFileSync(join(cwd, 'out', name), 'utf8'),
  );
  expect([first.stdout, ...files].map((text) => text.includes('may differ: loadmodule'))).not.toContain(false);

  const writtenAt = (): number => statSync(join(cwd, 'out/6-members/run-1/history.jsonl')).mtimeMs;
  const before = writtenAt();
  expect((await capacity()).stdout).toBe(first.stdout);
  const other = await capacity('--set', 'redis.nodeTimeoutMs=2500');
  expect([other.exitCode, other.stderr]).toEqual([64, expect.stringContaining('other settings')]);
  expect(writtenAt()).toBe(before);
});
