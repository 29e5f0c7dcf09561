import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, expect, it } from 'vitest';
import { callCli } from '../../../harness/cli/call-cli.testkit.ts';
import { errorLine, maskNumbers, maskPaths } from '../../../harness/cli/wording.testkit.ts';
import { programPath } from '../../../harness/host/program-path.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-break-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));
const pathOf = (name: string): string => fileURLToPath(new URL(`../../../${name}`, import.meta.url));

it('shows the message of a program that carried the lost value, and what the program logged in that step', async () => {
  const program = join(root, 'once.mjs');
  const source = readFileSync(pathOf('examples/nodes/broadcast-once.mjs'), 'utf8');
  const logging = source.replace(
    /^function learn\(.*$|^const learn = .*$/m,
    (line) => `${line}\n  console.error('learns');`,
  );
  expect(logging).not.toBe(source);
  writeFileSync(program, logging, { mode: 0o755 });
  const out = join(root, 'run');
  const flags = ['--loss', '0.4', '--time', '3s', '--set', 'node.patienceMs=1000', '--seed', 'a', '--out', out];
  expect((await callCli('nemesis', '--program', program, '--cluster', 'sim', ...flags)).code).toBe(1);
  // Uses a child process, because the program would otherwise stay loaded for later tests.
  const call = [programPath('cli.js'), 'replay', out, '--break', '--program', program];
  const { exitCode, stdout } = await execa(process.execPath, call, { reject: false });
  expect(exitCode).toBe(1);
  const [count = 'no count'] = /one of \d+ lost writes/.exec(readFileSync(join(out, 'report.html'), 'utf8')) ?? [];
  expect(stdout).toContain(count);
  expect(maskNumbers(stdout)).toMatchInlineSnapshot(`
    "lost-writes violated: n# never received the value #, which n# acknowledged at #.
    n# sent the value # to n# once, at #; it was lost, with no further attempt in the remaining #. This is one of # lost writes; others may have another cause.
    No single message violates it. This step sent the value for the last time:
    #: n# receives from n#: gossip { src: 'n#', dest: 'n#', body: { type: 'gossip', message: # } }
    state of n# before this step:
      { values: [ #, #, # ] }
    last reports and logs of n#:
      #  learns
      #  deliver {"origin":"n#","originLife":#,"value":"n#:#","sequence":#}
      #  learns
      #  deliver {"origin":"n#","originLife":#,"value":"n#:#","sequence":#}
      #  learns
      #  deliver {"origin":"n#","originLife":#,"value":"n#:#","sequence":#}
    output of n# in this step:
      #  learns"
  `);
  const [, value, to] = /\bn\d\D+(\d+)\D+(n\d)/.exec(stdout) ?? [];
  expect(stdout).toMatch(new RegExp(`s: .*(${to}: broadcast|gossip).*${value}`));
});

it.each([
  [
    ['--runs', '5'],
    ['--runs', '--break'],
  ],
  [
    ['--docker-host', 'tcp://h'],
    ['--docker-host', '--break'],
  ],
  [
    ['--cluster', 'local'],
    ['--cluster local', '--break', '--cluster sim'],
  ],
])('rejects %j', async (flags, message) => {
  const { code, stderr } = await callCli('replay', pathOf('corpus/textbook-swim.json'), '--break', ...flags);
  expect(code).toBe(64);
  for (const name of message) expect(stderr).toContain(name);
  expect(errorLine(stderr)).toMatchSnapshot();
});

it('reports a plan that violates nothing', async () => {
  const { code, stdout } = await callCli('replay', pathOf('corpus/consul-never-refutes.json'), '--break');
  expect(code).toBe(0);
  expect(maskPaths(stdout)).toMatchInlineSnapshot(`"the plan does not violate convergence in the simulator"`);
});
