/** Library calls leave the caller's process unchanged and do not affect each other. */
// @module-tag slow
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { execa } from 'execa';
import { afterAll, afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { ROOT } from '../clusters/common/context.testkit.ts';
import { type RunOptions, type RunResult, run, startCluster } from './index.ts';

const directory = mkdtempSync(join(tmpdir(), 'hearsay-isolation-'));
afterAll(() => rmSync(directory, { recursive: true }));
afterEach(() => vi.unstubAllEnvs());

const EXAMPLE = readFileSync(join(ROOT, 'examples/my-protocol.mjs'), 'utf8');
const HANDLE = 'handle(state, event, ctx) {';

/** Writes a variant of the example protocol. All variants are named `my-protocol`. */
function writeProtocol(file: string, { header = '', onEvent = '', kind = "'news'" } = {}): string {
  const source = EXAMPLE.replace(HANDLE, `${HANDLE} ${onEvent}`).replace("() => 'news'", `() => ${kind}`);
  writeFileSync(join(directory, file), `${header}\n${source}`);
  return join(directory, file);
}

let runs = 0;
const newOut = (): string => join(directory, `run-${++runs}`);
const runShort = (options: RunOptions): Promise<RunResult> =>
  run({ cluster: 'sim', members: 3, time: '2s', seed: 'a', out: newOut(), ...options });
const read = ({ folder }: RunResult, file: string): string => readFileSync(join(folder, file), 'utf8');
const hashOf = (result: RunResult): string => JSON.parse(read(result, 'verdict.json')).historyHash;

it("leaves the process unchanged and sends a protocol's output to stderr", async () => {
  const protocol = writeProtocol('printing.ts', {
    header: "const word: string = 'got';",
    onEvent: 'console.log(word, event.type);',
  });
  const script = `
    import assert from 'node:assert';
    const snapshot = () => ({
      console: { ...console },
      writes: [process.stdout.write, process.stderr.write],
      environment: { ...process.env },
      globals: Reflect.ownKeys(globalThis),
      process: [Reflect.ownKeys(process), process.emit, process.cwd(), process.sourceMapsEnabled],
      listeners: process.eventNames().map((name) => [name, process.listenerCount(name)]),
    });
    const before = snapshot();
    const { run } = await import(${JSON.stringify(pathToFileURL(join(ROOT, 'dist/index.js')))});
    const { verdict } = await run(${JSON.stringify({ protocol, cluster: 'sim', time: '2s', out: newOut() })});
    assert.deepStrictEqual(snapshot(), before);
    console.log(verdict);`;
  const { stdout, stderr } = await execa(process.execPath, ['--input-type=module', '--eval', script]);
  expect(stdout).toBe('valid');
  expect(stderr).toMatch(/^(got \w+\n?)+$/);
});

it('reloads a protocol file for every run', async () => {
  const counting = { header: 'let events = 0;', onEvent: 'events++;', kind: "(events > 20 ? 'late' : 'early')" };
  const protocol = writeProtocol('counting.mjs', counting);
  const first = await runShort({ protocol });
  expect(first.verdict, first.report).toBe('valid');
  expect(hashOf(await runShort({ protocol: pathToFileURL(protocol) }))).toBe(hashOf(first));
  writeProtocol('counting.mjs', { kind: "'edited'" });
  expect(read(await runShort({ protocol }), 'history.jsonl')).toContain('edited');
});

it('isolates concurrent runs whose protocols have the same name', async () => {
  const kinds = ['apple', 'pear'];
  const files = kinds.map((kind) =>
    writeProtocol(`${kind}.mjs`, { header: `console.log('${kind}');`, kind: `'${kind}'` }),
  );
  // The library forwards what a protocol prints to the caller's stderr.
  const stderr = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  onTestFinished(() => stderr.mockRestore());
  const alone: string[] = [];
  for (const protocol of files) alone.push(hashOf(await runShort({ protocol })));
  expect(alone[0]).not.toBe(alone[1]);
  expect(stderr.mock.calls.map(([chunk]) => chunk).join('')).toBe('apple\npear\n');

  const runAll = (cluster: 'sim' | 'local') => Promise.all(files.map((protocol) => runShort({ protocol, cluster })));
  const [simulated, local] = await Promise.all([runAll('sim'), runAll('local')]);
  expect(simulated.map(hashOf)).toEqual(alone);
  // Real-time runs are not deterministic, so check which protocol produced each history instead of its hash.
  expect(local.map((result) => read(result, 'members/n1.log').trim())).toEqual(kinds);
  expect(local.map((result) => kinds.filter((kind) => read(result, 'history.jsonl').includes(kind)).join())).toEqual(
    kinds,
  );
  for (const [index, { report }] of local.entries()) expect(report).toContain(`HEARSAY_PROTOCOLS=${files[index]} `);
});

it("runs a custom protocol's saved plan only if the call or the environment names its file", async () => {
  const protocol = writeProtocol('planned.mjs');
  const first = await runShort({ protocol });
  const saved = { plan: join(first.folder, 'plan.json'), cluster: 'sim' } as const;
  await expect(run({ ...saved, out: newOut() })).rejects.toMatchObject({
    exitCode: 64,
    message: expect.stringContaining('my-protocol'),
  });
  expect(hashOf(await run({ ...saved, protocol, out: newOut() }))).toBe(hashOf(first));
  vi.stubEnv('HEARSAY_PROTOCOLS', protocol);
  expect(hashOf(await run({ ...saved, out: newOut() }))).toBe(hashOf(first));
});

it('rejects without killing the caller if a protocol calls process.exit', async () => {
  const protocol = writeProtocol('exiting.mjs', { onEvent: 'process.exit(7);' });
  await expect(runShort({ protocol })).rejects.toThrowErrorMatchingInlineSnapshot(
    `[Error: the run ended with exit code 7; does your code call process.exit()?]`,
  );
});

it('controls a cluster of a custom protocol step by step', async () => {
  const protocol = writeProtocol('stepwise.mjs');
  await using cluster = await startCluster({ protocol, members: 3, out: newOut() });
  expect(cluster.members.map(({ name }) => name)).toEqual(['n1', 'n2', 'n3']);
  await expect(cluster.restart('n2')).rejects.toMatchObject({ name: 'UserError', exitCode: 64 });
  await expect(cluster.inject({ loss: 0.1, cpu: '5%', replace: 'n1' })).rejects.toThrow(
    /given: cpu.*given: replace.*; use .*mtu, pause, kill$/,
  );
  await cluster.kill('n2');
  await cluster.restart('n2');
  expect(read(await cluster.end(), 'plan.json')).toContain('"kill"');
  await expect(cluster.kill('n1')).rejects.toThrowErrorMatchingInlineSnapshot(
    `[UserError: the cluster has ended; inject faults before end()]`,
  );
});
