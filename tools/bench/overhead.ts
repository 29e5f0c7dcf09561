/** The CPU time of a command with all its child processes, apart from that of the members that it tests. */
import { readdirSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { execa } from 'execa';
import { readStatFields } from '../../harness/host/process-stat.ts';
import { programPath } from '../../harness/host/program-path.ts';
import { readHistory } from '../../harness/run/store/history-file.ts';
import { FILES } from '../../harness/run/store/store.ts';
import { UserError } from '../../util/errors.ts';
import { withTempDirectory } from './measurements.ts';

const TICK_MS = 10;

/** Returns `cutime` plus `cstime` of proc_pid_stat(5), which cover all descendants that were waited for. */
function childrenCpuMs(): number {
  const [user, system] = readStatFields(process.pid)?.slice(13) ?? [];
  return TICK_MS * (Number(user) + Number(system));
}

/** What a member uses after its last sample counts as hearsay's. */
function membersCpuMs(directory: string): number {
  const byBoot = new Map<string, number>();
  for (const file of readdirSync(directory, { recursive: true, encoding: 'utf8' })) {
    if (basename(file) !== FILES.history) continue;
    readHistory(
      join(directory, file),
      (line) => {
        if (line.type === 'usage') byBoot.set(`${file} ${line.member} ${line.life} ${line.boot}`, line.cpuMs ?? 0);
      },
      { partial: true },
    );
  }
  return [...byBoot.values()].reduce((sum, ms) => sum + ms, 0);
}

/** Runs a command that writes its results into `directory`. */
async function cpuTimeOf(cli: string, args: readonly string[], directory: string) {
  const [beforeMs, startMs] = [childrenCpuMs(), performance.now()];
  const command = [cli, ...args, '--seed', 'bench', '--out', join(directory, 'runs')];
  const { stdout, stderr } = await execa(process.execPath, command, { reject: false });
  if (stdout === '') throw new UserError('the run did not start', stderr.split('\n').at(-1), 'see hearsay doctor');
  const [wallMs, membersMs] = [performance.now() - startMs, membersCpuMs(directory)];
  const ownMs = childrenCpuMs() - beforeMs - membersMs;
  process.stderr.write(`  CPU time: hearsay ${ownMs / 1000} s, members ${membersMs / 1000} s\n`);
  return { ownMs, membersMs, wallMs };
}

/** Runs a gate in which each fault lasts until it is detected. */
function gateOf(subject: object, faults: readonly object[], [runs, repeat]: readonly [number, number], cli: string) {
  return withTempDirectory(async (directory) => {
    const scenarios = faults.map((fault, index) => {
      const steps = [{ sleep: '0ms..500ms' }, fault, { until: 'detected' }, 'heal', 'check'];
      return [`fault-${index}`, { runs, workload: ['membership', 'register'], steps: [{ repeat, steps }] }];
    });
    const file = join(directory, 'hearsay.yaml');
    writeFileSync(file, JSON.stringify({ ...subject, scenarios: Object.fromEntries(scenarios) }));
    return {
      ...(await cpuTimeOf(cli, ['test', '--file', file], directory)),
      recoveries: faults.length * runs * repeat,
    };
  });
}

export async function recoveryCpuSeconds(isTiny: boolean, cli = programPath('cli.js')): Promise<number> {
  const system = join(programPath('cli.js'), '../../harness/test/upgrades/adapter.mjs');
  const { ownMs, recoveries } = await gateOf({ system }, [{ partition: 'one' }], isTiny ? [1, 1] : [4, 15], cli);
  return ownMs / 1000 / recoveries;
}

/** It has more clusters than two cores carry at once. */
export function serfGate(isTiny: boolean, cli = programPath('cli.js')) {
  const subject = { system: 'serf', members: 6, profile: 'quick' };
  return gateOf(subject, [{ partition: 'one' }, { kill: 'one' }], isTiny ? [1, 1] : [12, 5], cli);
}
