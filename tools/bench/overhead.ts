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
  const beforeMs = childrenCpuMs();
  const command = [cli, ...args, '--seed', 'bench', '--out', join(directory, 'runs')];
  const { stdout, stderr } = await execa(process.execPath, command, { reject: false });
  if (stdout === '') throw new UserError('the run did not start', stderr.split('\n').at(-1), 'see hearsay doctor');
  const membersMs = membersCpuMs(directory);
  const ownMs = childrenCpuMs() - beforeMs - membersMs;
  process.stderr.write(`  CPU time: hearsay ${ownMs / 1000} s, members ${membersMs / 1000} s\n`);
  return { ownMs, membersMs };
}

export function recoveryCpuSeconds(isTiny: boolean, cli = programPath('cli.js')): Promise<number> {
  return withTempDirectory(async (directory) => {
    const [runs, repeat] = isTiny ? [1, 1] : [4, 15];
    const steps = [{ sleep: '0ms..500ms' }, { partition: 'one' }, { until: 'detected' }, 'heal', 'check'];
    const system = join(programPath('cli.js'), '../../harness/test/upgrades/adapter.mjs');
    const partition = { runs, workload: ['membership', 'register'], steps: [{ repeat, steps }] };
    const file = join(directory, 'hearsay.yaml');
    writeFileSync(file, JSON.stringify({ system, scenarios: { partition } }));
    const { ownMs } = await cpuTimeOf(cli, ['test', '--file', file], directory);
    return ownMs / 1000 / (runs * repeat);
  });
}

export function overheadRatio(runs: number, isTiny: boolean, cli = programPath('cli.js')): Promise<number> {
  return withTempDirectory(async (directory) => {
    const plan = isTiny ? '--members 3 --time 2s' : `--members 5 --kill n1 --time 12s --runs ${runs}`;
    const { ownMs, membersMs } = await cpuTimeOf(cli, `nemesis --system serf ${plan}`.split(' '), directory);
    return ownMs / membersMs;
  });
}
