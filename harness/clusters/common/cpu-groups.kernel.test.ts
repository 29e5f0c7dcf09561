/** A run with CPU quotas leaves no cgroup behind, however it ends. */
// @module-tag slow
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { findCpuControl } from '../../../nemesis/linux/cpu.ts';
import { ROOT, until } from './context.testkit.ts';
import { TestController } from './controller.testkit.ts';

const control = findCpuControl();
const skipReason = 'missing' in control ? control.missing : undefined;
if (skipReason !== undefined) console.warn(`SKIPPED: cgroups of starved members: ${skipReason}`);

/** Lists the member cgroups of all runs. */
function groups(): string[] {
  return 'root' in control ? readdirSync(control.root).filter((name) => /^hearsay-[0-9a-f]+-n\d+$/.test(name)) : [];
}

describe.skipIf(skipReason !== undefined)('a run with CPU quotas', () => {
  let root = '';
  let before: readonly string[] = [];
  const controllers: TestController[] = [];
  const newGroups = (): string[] => groups().filter((name) => !before.includes(name));
  beforeAll(() => {
    root = mkdtempSync(join(tmpdir(), 'hearsay-cpu-'));
    before = groups();
  });
  afterAll(() => {
    for (const { process } of controllers) process.kill('SIGKILL');
    rmSync(root, { recursive: true, force: true });
  });
  const start = (time: string): TestController => {
    const flags = ['--cluster', 'local', '--members', '4', '--protocol', 'swim', '--time', time, '--cpu', '1%'];
    const controller = new TestController(join(root, `${controllers.length}`), flags);
    controllers.push(controller);
    return controller;
  };

  it('creates a cgroup per throttled member, and removes it at the end', async () => {
    const controller = start('3s');
    await until(() => newGroups().length > 0, 'there is a group', 30_000);
    // One cgroup: a third of four members. Exit code 2 is allowed, because the protocol may use too little CPU to be
    // throttled.
    expect(newGroups()).toHaveLength(1);
    expect([0, 2], controller.stderr).toContain((await controller.end()).code);
    expect(newGroups()).toEqual([]);
  });

  // Runs as an unprivileged user, who cannot write to the host's cgroups.
  it.skipIf(process.getuid?.() !== 0)('exits with 69 and a one-line error if cgroups are not writable', async () => {
    const run = join(root, 'refused');
    const user = ['--reuid=65534', '--regid=65534', '--clear-groups', process.execPath, join(ROOT, 'dist', 'cli.js')];
    const flags = ['nemesis', '--cluster', 'local', '--members', '4', '--time', '2s', '--cpu', '1%', '--out', run];
    await execa('chmod', ['777', root]);
    const refused = await execa('setpriv', [...user, ...flags], { reject: false, env: { HOME: root } });
    expect(refused.exitCode, refused.stderr).toBe(69);
    expect(refused.stderr).toMatch(/cannot inject the planned faults: cpu \(.* cannot be written\); run as root/);
    expect(refused.stderr).not.toContain('    at ');
    const doctor = await execa('setpriv', [...user, 'doctor', '--json'], { reject: false, env: { HOME: root } });
    const { clusters } = JSON.parse(doctor.stdout) as { clusters: { cluster: string; faults: string[] }[] };
    expect(clusters.find(({ cluster }) => cluster === 'local')?.faults).not.toContain('cpu');
    expect(clusters.find(({ cluster }) => cluster === 'sim')?.faults).toContain('cpu');
  });

  it('leaves no cgroup behind when the controller is killed', async () => {
    const controller = start('20s');
    await until(() => controller.history().includes('"kind":"cpu"'), 'members are starved', 60_000);
    expect(newGroups()).toHaveLength(1);
    controller.process.kill('SIGKILL');
    await until(() => newGroups().length === 0, 'the group has gone', 20_000);
  });
});
