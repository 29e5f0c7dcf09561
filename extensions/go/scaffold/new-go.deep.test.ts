// @module-tag slow
import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { errorLine } from '../../../harness/cli/wording.testkit.ts';
import { programPath } from '../../../harness/host/program-path.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { GoSandbox, goMod, hasGo, library, mainPrinting } from '../services/build/go-modules.testkit.ts';

const EXAMPLE = fileURLToPath(new URL('../../../examples/go-service', import.meta.url));
const RUN = ['--members', '3', '--seed', 'a', '--cluster', 'sim'];
const ARGS =
  "args: ['-name', name, '-listen', address + ':8080', '-seeds', seeds.map((seed) => seed.name + ':8080').join(' ')],";
/** Reads the example service's own API, and names the members by their addresses. */
const READ_MEMBERS = `var state State
	if response, err := http.Post("http://" + *listen + "/gossip", "", strings.NewReader("{}")); err == nil {
		defer response.Body.Close()
		json.NewDecoder(response.Body).Decode(&state)
	}
	var view map[string]string
	for _, member := range state.Members {
		if view == nil {
			view = map[string]string{}
		}
		if !member.IsDead {
			view[hearsay.NameOf(member.Address)] = hearsay.Alive
		}
	}
	return view`;
/**
 * The `store` of the template's example. Members do not share it, so it is linearizable only if all clients use the
 * same one.
 */
const STORE = `
type localStore map[string]json.RawMessage

var store = localStore{}

func (s localStore) Get(key string) (json.RawMessage, error) { return s[key], nil }
func (s localStore) Put(key string, value json.RawMessage) error { s[key] = value; return nil }
func (s localStore) Delete(key string) error { delete(s, key); return nil }
func (s localStore) CompareAndSwap(key string, from, to json.RawMessage) (bool, error) {
	if string(s[key]) != string(from) {
		return false, nil
	}
	return true, s.Put(key, to)
}
`;

describe.skipIf(!hasGo)('hearsay new --go (needs go)', () => {
  let go: GoSandbox;
  const hearsay = (...args: string[]) =>
    execa(process.execPath, [programPath('cli.js'), ...args], { cwd: go.root, env: go.env, reject: false });
  /** Runs a command on a stored plan of the protocol in `file`. */
  const withProtocol = (file: string, ...args: string[]) =>
    execa(process.execPath, [programPath('cli.js'), ...args], {
      cwd: go.root,
      env: { ...go.env, HEARSAY_PROTOCOLS: file },
      reject: false,
    });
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
    edit('mine-glue.go', '"time"', '"encoding/json"\n"net/http"\n"strings"\n"time"');
    // For the tests of operations below, which share this build.
    edit('mine-glue.go', '// hearsay.OnOperation', 'hearsay.OnOperation');
    const [glue, example = ''] = read('mine-glue.go').split(/(?=^\/\/ func hearsayOperate)/m);
    go.write('.', { 'mine-glue.go': `${glue}${example.replace(/^\/\/ /gm, '')}${STORE}` });
    edit('mine-glue.go', /return nil$/m, READ_MEMBERS);
    expect(await run()).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/✓ mine +convergence/) });
  });

  it('NameOf follows members to new addresses, without lookups', async () => {
    const flags = ['--protocol', './mine.mjs', '--time', '10s', '--json', ...RUN];
    const { properties } = JSON.parse((await hearsay('nemesis', '--replace', 'n3', ...flags)).stdout);
    expect(properties).toContainEqual(expect.objectContaining({ name: 'convergence', verdict: 'valid' }));
    const history = read('runs/latest/history.jsonl');
    expect([history.includes('"subject":"n3"'), history.includes('"subject":""')]).toEqual([true, false]);
  });

  it("checks the template's claims about data, and does not count a Mismatch as a failure", async () => {
    const claims = read('mine.mjs').replaceAll('// claim(', 'claim(');
    go.write('.', { 'data.mjs': claims.replace("workloads: ['membership'", "$&, 'register', 'lin-kv'") });
    const nemesis = async (...flags: string[]) =>
      JSON.parse((await hearsay('nemesis', '--protocol', './data.mjs', ...flags)).stdout);
    const load = ['--time', '5s', '--rate', '20/s', ...RUN];
    const verdictOf = ({ properties }: RunVerdict, property: string) =>
      properties.find(({ name }) => name === property)?.verdict;
    const spread = await nemesis('--workload', 'register', '--json', ...load);
    expect([verdictOf(spread, 'linearizability'), verdictOf(spread, 'phantom-values')]).toEqual(['invalid', 'valid']);

    const plan: Plan = await nemesis('--workload', 'lin-kv', '--plan-only', ...load);
    const operations = plan.operations.map((operation) => ({ ...operation, member: 'n1' }));
    go.write('.', { 'plan.json': JSON.stringify({ ...plan, operations }) });
    const atOne = JSON.parse((await withProtocol('./data.mjs', 'nemesis', '--plan', 'plan.json', '--json')).stdout);
    expect(read('runs/latest/history.jsonl')).toContain('the key held another value');
    expect([verdictOf(atOne, 'linearizability'), atOne.clients.failed]).toEqual(['valid', 0]);
  });

  it.each([
    ['nemesis', ['--kill']],
    ['explore', ['--runs', '1', '--parallel', '1']],
  ])('%s reports a wrong flag of the service as a setup error', async (command, flags) => {
    go.write('.', {
      'wrong.mjs': read('mine.mjs').replace("['-name', name, '-listen', address", "['-nme', name, '-listen', address"),
    });
    const { exitCode, stdout, stderr } = await hearsay(
      command,
      '--protocol',
      './wrong.mjs',
      '--members',
      '3',
      ...flags,
    );
    expect([exitCode, stdout]).toEqual([EXIT.usage, '']);
    expect(errorLine(stderr)).toMatch(/mine failed to start: .* flag provided but not defined: -nme;/);
  });

  it('replay --break says that a member has no view yet', async () => {
    go.write('.', {
      'one.mjs': read('mine.mjs').replace(
        "['-name', name, '-listen', address",
        "[name === 'n1' ? '-nme' : '-name', name, '-listen', address",
      ),
    });
    const plan = await hearsay('nemesis', '--protocol', './one.mjs', '--time', '2s', '--plan-only', ...RUN);
    go.write('.', { 'one.json': plan.stdout });
    const { stdout } = await withProtocol('./one.mjs', 'replay', 'one.json', '--break', '--property', 'no-crash');
    expect(stdout).toContain('n1 has reported no view before this step');
  });

  it('writes an adapter that runs in the simulator once its command is filled in', async () => {
    expect(await hearsay('new', 'system', 'theirs', '--go', 'service')).toMatchObject({ exitCode: 0 });
    edit('theirs.mjs', 'args: [],', `${ARGS} env: {},`);
    const nemesis = () => hearsay('nemesis', '--system', './theirs.mjs', '--partition', '--time', '10s', ...RUN);
    expect(await nemesis()).toMatchObject({ exitCode: 64, stderr: expect.stringMatching(/env\b.*environment\?/) });
    edit('theirs.mjs', ' env: {},', '');
    expect(await nemesis()).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/✓ theirs +convergence/) });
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
    ["go: './brief', command: () => ({ args: [], env: {} })", '(given: env); did you mean environment?'],
    ["go: './brief', bounds: () => ({ detectonMs: 1 })", '(given: detectonMs); did you mean detectionMs?'],
  ])('rejects the declaration %s', async (fields, message) => {
    go.write('.', { 'bad.mjs': `export default { name: 'bad', role: 'membership', workloads: [], ${fields} };` });
    const { exitCode, stderr } = await hearsay('nemesis', '--protocol', './bad.mjs', ...RUN);
    expect([exitCode, errorLine(stderr)]).toEqual([EXIT.usage, expect.stringContaining(message)]);
  });
});
