/** The input `sudo`, with the real sudo and an account of the test's own. */
import { chmodSync, readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { enterProject, writeFiles } from '../../app/subjects/project.testkit.ts';
import { hasProgram } from '../../clusters/requirements.ts';
import { programPath } from '../../host/program-path.ts';
import { Account, UID } from '../../test/machines/account.testkit.ts';

const SUITE = `{ protocol: swim, cluster: sim, members: 3, runs: 1, scenarios: { steady: { time: 2s } },
  build: 'sh ~/.toolchain/compile' }`;

test.skipIf(process.getuid?.() !== 0 || !hasProgram(process.env, 'sudo'))(
  "the build has the job's home directory and variables, and what it adds there belongs to the user",
  { tags: ['slow'] },
  async () => {
    const root = enterProject({ 'project/hearsay.yaml': SUITE });
    chmodSync(root, 0o755);
    const account = new Account(root, { hasSudo: true }, [dirname(process.execPath)]);
    const atHome = (path: string): string => join(account.home, path);
    writeFiles(account.home, {
      '.toolchain/compile': 'mkdir -m 700 ~/.output; printf %s "$(id -u) $FLAGS" > ~/.output/a',
    });
    const env = { SUDO: 'true', OUT: atHome('out'), GITHUB_OUTPUT: atHome('outputs'), FLAGS: `it's\n$(a) "b"` };
    const { exitCode, all } = await account.shell(`node '${programPath('action.js')}' run`, {
      cwd: join(root, 'project'),
      env,
    });
    expect([exitCode, readFileSync(env.GITHUB_OUTPUT, 'utf8')], all).toEqual([0, 'code=0\n']);
    expect(readFileSync(atHome('.output/a'), 'utf8')).toBe(`0 ${env.FLAGS}`);
    const owners = ['.output', '.output/a', 'out/suite.json', '.toolchain/compile'].map(
      (path) => statSync(atHome(path)).uid,
    );
    expect(owners).toEqual([UID, UID, UID, 0]);
  },
);
