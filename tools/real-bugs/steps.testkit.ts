/** Runs hearsay's commands as a team would, and stores the result of each in a file of its own. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';

export interface StepResult {
  readonly command: string;
  readonly exitCode: number;
  /** Why each scenario did not pass. */
  readonly reasons: Readonly<Record<string, string>>;
  readonly wallSeconds: number;
  /** The user and system time of hearsay, and of all descendants that their parents waited for. */
  readonly cpuSeconds: number;
  /** An earlier attempt left runs to reuse, so the times cover only a part of the work. */
  readonly isResumed: boolean;
}

/** Higher exit codes are errors and interruptions, after which a step is due again. */
const LAST_VERDICT_CODE = 3;

function reasonsIn(file: string): StepResult['reasons'] {
  if (!existsSync(file)) return {};
  const scenarios: { name: string; exitCode: number; reason: string }[] = JSON.parse(
    readFileSync(file, 'utf8'),
  ).scenarios;
  return Object.fromEntries(
    scenarios.filter(({ exitCode }) => exitCode !== 0).map(({ name, reason }) => [name, reason]),
  );
}

/** Writes the runs of a test to `out`, the output to `out.txt` and the result to `out.json`. */
export async function runStep(cli: string, args: readonly string[], cwd: string, out: string): Promise<StepResult> {
  if (existsSync(`${out}.json`)) return JSON.parse(readFileSync(`${out}.json`, 'utf8'));
  const isResumed = existsSync(`${out}.txt`);
  const command = [process.execPath, cli, ...args, ...(args[0] === 'test' ? ['--out', out] : [])];
  const output = { file: `${out}.txt`, append: true };
  const { exitCode, durationMs } = await execa('time', ['-q', '-f', '%U %S', '-o', `${out}.cpu`, ...command], {
    cwd,
    reject: false,
    stdio: ['ignore', output, output],
  });
  if (exitCode === undefined || exitCode > LAST_VERDICT_CODE)
    throw new Error(`${args[0]} ended without a verdict (exit code ${exitCode}); see ${out}.txt`);
  const [user, system] = readFileSync(`${out}.cpu`, 'utf8').split(' ');
  const result: StepResult = {
    command: args.join(' '),
    exitCode,
    reasons: reasonsIn(join(out, 'suite.json')),
    wallSeconds: Math.round(durationMs / 1000),
    cpuSeconds: Math.round(Number(user) + Number(system)),
    isResumed,
  };
  writeFileSync(`${out}.json`, `${JSON.stringify(result, null, 1)}\n`);
  return result;
}

export async function commitAll(cwd: string): Promise<void> {
  const run = execa({ cwd });
  writeFileSync(join(cwd, '.gitignore'), 'runs/\n');
  await run`git init --quiet`;
  await run`git add --all`;
  const isChanged = (await run`git status --porcelain`).stdout !== '';
  if (isChanged) await run`git -c user.name=team -c user.email=team@example.com commit --no-gpg-sign --message Fixed`;
}
