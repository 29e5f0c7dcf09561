/** The CPU time of a command with all its child processes, relative to that of the members that it tests. */
import { readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { execa } from 'execa';
import { readStatFields } from '../../harness/host/process-stat.ts';
import { programPath } from '../../harness/host/program-path.ts';
import { UserError } from '../../harness/model/errors.ts';
import { readHistory } from '../../harness/run/store/history-file.ts';
import { FILES } from '../../harness/run/store/store.ts';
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

export function overheadRatio(runs: number, isTiny: boolean, cli = programPath('cli.js')): Promise<number> {
  return withTempDirectory(async (directory) => {
    const plan = isTiny ? '--nodes 3 --time 2s' : `--nodes 5 --kill n1 --time 12s --runs ${runs}`;
    const args = [cli, ...`nemesis --system serf ${plan} --seed bench --out`.split(' '), join(directory, 'runs')];
    const beforeMs = childrenCpuMs();
    const { stdout, stderr } = await execa(process.execPath, args, { reject: false });
    if (stdout === '') throw new UserError('the run did not start', stderr.split('\n').at(-1), 'see hearsay doctor');
    const membersMs = membersCpuMs(directory);
    const ownMs = childrenCpuMs() - beforeMs - membersMs;
    process.stderr.write(`  CPU time: hearsay ${ownMs / 1000} s, members ${membersMs / 1000} s\n`);
    return ownMs / membersMs;
  });
}
