import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { programPath } from '../../clusters/common/program-path.ts';
import { EXIT } from '../../model/verdict.ts';
import { GoSandbox, goMod, hasGo, library, mainPrinting } from '../../subjects/services/build/go-modules.testkit.ts';
import { errorLine } from '../wording.testkit.ts';

const EXAMPLE = fileURLToPath(new URL('../../../examples/go-service', import.meta.url));
const RUN = ['--members', '3', '--seed', 'a', '--cluster', 'sim'];
const ARGS =
  "args: ['-name', name, '-listen', address + ':8080', '-seeds', seeds.map((seed) => seed.name + ':8080').join(' ')],";
/** Reads the example service's own API. */
const READ_MEMBERS = `var view map[string]string
	if response, err := http.Get("http://" + hearsay.Start(nil).Address + ":8080/members"); err == nil {
		defer response.Body.Close()
		json.NewDecoder(response.Body).Decode(&view)
	}
	return view`;

describe.skipIf(!hasGo)('hearsay new --go (needs go)', () => {
  let go: GoSandbox;
  const hearsay = (...args: string[]) =>
    execa(process.execPath, [programPath('cli.js'), ...args], { cwd: go.root, env: go.env, reject: false });
  const read = (file: string): string => readFileSync(join(go.root, file), 'utf8');
  const edit = (file: string, old: string | RegExp, text: string): void => {
    expect(read(file)).toMatch(old);
    writeFileSync(join(go.root, file), read(file).replace(old, text));
  };

  beforeAll(() => {
    go = new GoSandbox();
    cpSync(EXAMPLE, join(go.root, 'service'), { recursive: true });
    go.write('lib', { ...library('lib', 'text'), 'go.mod': 'module example.test/lib\ngo 1.12\n' });
  });
  afterAll(() => go.remove());

  it('writes a protocol that is unknown as it stands, and valid once it is filled in', async () => {
    const created = await hearsay('new', 'protocol', 'mine', '--go', 'service');
    expect(created).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('nemesis --protocol ./mine.mjs') });
    expect(read('mine.mjs')).toMatch(/\/\/ +-seeds string +addresses to join through/);
    const run = () => hearsay('nemesis', '--protocol', './mine.mjs', '--partition', '--time', '10s', ...RUN);
    edit('mine.mjs', 'convergenceMs: 60_000', 'convergenceMs: 10_000');
    const untouched = await run();
    expect(untouched).toMatchObject({ exitCode: EXIT.unknown, stdout: expect.stringContaining('Only crashes') });
    expect(untouched.stderr).not.toContain('building');
    edit('mine.mjs', 'args: [],', ARGS);
    edit('mine-glue.go', '"time"', '"encoding/json"\n"net/http"\n"time"');
    edit('mine-glue.go', /return nil$/m, READ_MEMBERS);
    expect(await run()).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/✓ mine +convergence/) });
  });

  it('writes an adapter that runs in the simulator once its command is filled in', async () => {
    expect(await hearsay('new', 'system', 'theirs', '--go', 'service')).toMatchObject({ exitCode: 0 });
    edit('theirs.mjs', 'args: [],', ARGS);
    const result = await hearsay('nemesis', '--system', './theirs.mjs', '--partition', '--time', '10s', ...RUN);
    expect(result).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/✓ theirs +convergence/) });
  });

  it('writes a main package for a library, and refuses a search if it needs a child process', async () => {
    expect(await hearsay('new', 'protocol', 'shiny', '--go', './lib')).toMatchObject({ exitCode: 0 });
    expect(read('shiny-glue.go')).toContain('_ "example.test/lib"');
    go.write('lib', {
      'run.go': 'package lib\n\nimport "os/exec"\n\nfunc init() { panic(exec.Command("helper").Run()) }\n',
    });
    const { exitCode, stderr } = await hearsay(
      'explore',
      '--protocol',
      './shiny.mjs',
      '--runs',
      '1',
      '--parallel',
      '1',
    );
    expect(exitCode).toBe(EXIT.usage);
    expect(errorLine(stderr)).toMatch(/^hearsay: package example.test\/lib tried to run helper, /);
  });

  it('reports a program that ends without arguments', async () => {
    go.write('brief', { 'go.mod': goMod('example.test/brief'), 'main.go': mainPrinting('"no config"') });
    const { stdout } = await hearsay('new', 'system', 'brief', '--go', 'brief');
    expect(stdout.replace(/\s+/g, ' ')).toMatch(/without arguments the program ends: .*no config/);
  });

  it('writes nothing for a package that does not fit', async () => {
    const { exitCode, stderr } = await hearsay('new', 'system', 'other', '--go', 'lib');
    expect([exitCode, existsSync(join(go.root, 'other.mjs'))]).toEqual([EXIT.usage, false]);
    expect(errorLine(stderr)).toContain('not a Go main package');
  });

  it.each([
    ["go: './brief', command: []", "the protocol's command is not a function"],
    ["go: './brief', program: './brief'", 'both go and program'],
    ["go: './brief', command: () => ({ args: '-v' })", "the protocol's command() must return an array of strings"],
  ])('rejects the declaration %s', async (fields, message) => {
    go.write('.', { 'bad.mjs': `export default { name: 'bad', role: 'membership', workloads: [], ${fields} };` });
    const { exitCode, stderr } = await hearsay('nemesis', '--protocol', './bad.mjs', ...RUN);
    expect([exitCode, errorLine(stderr)]).toEqual([EXIT.usage, expect.stringContaining(message)]);
  });
});
