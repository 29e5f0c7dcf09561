/** Go programs run unmodified in the simulator. Skipped if Go is not installed. */
// @module-tag slow
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import type { HistoryLine } from '../../../domain/model/history.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { createRegistry } from '../../../harness/app/registry.ts';
import { chartlessCli } from '../../../harness/cli/chartless-cli.testkit.ts';
import { maskNumbers } from '../../../harness/cli/wording.testkit.ts';
import { runPlan } from '../../../harness/run/run-plan.ts';
import { rerunIfStalledAsync } from '../../../harness/subjects/watchdog/watchdog.ts';
import { createOpenSimNodes } from '../subject/open-maelstrom-sim.ts';
import { checkNodes, nodesPlan } from './nodes.testkit.ts';

const EXAMPLE = fileURLToPath(new URL('../../../examples/nodes/broadcast-go', import.meta.url));
const hasGo = spawnSync('go', ['version']).status === 0;
const tempDirs: string[] = [];
afterAll(() => {
  for (const dir of tempDirs) rmSync(dir, { recursive: true, force: true });
});

const USES_FILES = `package main

import (
	"fmt"
	"io"
	"log"
	"os"
	"path/filepath"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func useFiles() {
	if _, err := os.Stat("data/kept"); err == nil {
		panic("it was here before")
	}
	log.SetOutput(must(os.OpenFile("/tmp/node.log", os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)))
	log.Print("begins")
	must(0, os.MkdirAll("data/new", 0o755))
	file := must(os.Create(filepath.Join("data", "new", "a")))
	fmt.Fprint(file, "one two")
	must(file.Seek(4, io.SeekStart))
	fmt.Fprint(file, "six")
	must(0, file.Close())
	must(0, os.Rename("data/new/a", "data/kept"))
	must(0, os.Remove("data/new"))
	names, text, size := must(os.ReadDir("data")), must(os.ReadFile("/data/kept")), must(os.Stat("data/kept")).Size()
	told := fmt.Sprintln(len(names), names[0].Name(), string(text), size, len(must(os.ReadFile("/tmp/node.log"))) > 10)
	if told != "1 kept one six 7 true\\n" {
		panic(told)
	}
	if _, err := os.Open("missing"); !os.IsNotExist(err) {
		panic(err)
	}
	must(0, os.RemoveAll(must(os.MkdirTemp("", "x"))))
}
`;

/** Copies the example, replaces `from` with `to` in its source, and returns the copy's directory. */
function patchedExample(from: string, to: string): string {
  const dir = mkdtempSync(join(tmpdir(), 'hearsay-go-test-'));
  tempDirs.push(dir);
  cpSync(EXAMPLE, dir, { recursive: true });
  const source = readFileSync(join(dir, 'main.go'), 'utf8');
  expect(source).toContain(from);
  writeFileSync(join(dir, 'main.go'), source.replace(from, to));
  return dir;
}

async function run(
  dir: string,
  faults: Readonly<Record<string, string | true>>,
  change: (plan: Plan) => Plan = (plan) => plan,
) {
  const lines: HistoryLine[] = [];
  const { properties } = await runPlan({
    plan: change(nodesPlan('broadcast', faults, 10_000)),
    cluster: 'sim',
    deps: createRegistry().analyzerDeps,
    open: createOpenSimNodes(dir, () => undefined),
    record: (line) => lines.push(line),
  });
  return { lines, found: new Map(properties.map((property) => [property.name, property])) };
}

const cliDir = mkdtempSync(join(tmpdir(), 'hearsay-go-test-'));
tempDirs.push(cliDir);
const cli = chartlessCli(cliDir);

describe.skipIf(!hasGo)('Go programs in the simulator (needs go)', () => {
  it.each([
    { partition: true, loss: '0.1' },
    { pause: 'one', delay: '50ms,20ms' },
    { 'clock-skew': '10s', 'timer-drift': '0.5' },
  ] as const)('a correct program loses no value: %o', async (faults) => {
    const { found } = await run(EXAMPLE, faults);
    for (const name of [
      'convergence',
      'lost-writes',
      'phantom-values',
      'answered',
      'no-crash',
      'fault-effect',
    ] as const) {
      expect(found.get(name), name).toMatchObject({ verdict: 'valid' });
    }
  });

  it('the history is deterministic although Go randomizes maps and goroutines', async () => {
    const [first, second] = [await run(EXAMPLE, { loss: '0.2' }), await run(EXAMPLE, { loss: '0.2' })];
    expect(first.lines.length).toBeGreaterThan(100);
    expect(JSON.stringify(first.lines)).toBe(JSON.stringify(second.lines));
  });

  it('a program that never retransmits loses values', async () => {
    const noRetry = patchedExample(
      'send(neighbour, body{Type: "gossip", Messages: list(waiting)})',
      '$&\nclear(waiting)',
    );
    const { found } = await run(noRetry, { loss: '0.2' });
    expect(found.get('lost-writes')).toMatchObject({ verdict: 'invalid' });
  });

  it('a search finds the missing retransmission, and shrinking leaves one operation', () => {
    const noRetry = patchedExample(
      'send(neighbour, body{Type: "gossip", Messages: list(waiting)})',
      '$&\nclear(waiting)',
    );
    const call = (...args: string[]) => spawnSync(process.execPath, [cli, ...args], { encoding: 'utf8' });
    const searchFlags = [
      '--workload',
      'broadcast',
      '--faults',
      'loss,partition',
      '--time',
      '5s',
      '--runs',
      '50',
      '--seed',
      'a',
    ];
    const found = call(
      'explore',
      '--program',
      noRetry,
      ...searchFlags,
      '--parallel',
      '1',
      '--out',
      join(noRetry, 'found'),
    );
    expect(found.status).toBe(1);
    // Run the shrink command that the search suggests.
    const [, args = ''] = / shrink (\S+lost-writes\S+ .*)/.exec(found.stdout) ?? [];
    expect(args).toContain(`--program ${noRetry}`);
    expect(call('shrink', ...args.split(' '), '--out', join(noRetry, 'small')).status).toBe(0);
    const small = join(noRetry, 'small', 'plan.json');
    expect(JSON.parse(readFileSync(small, 'utf8')).operations).toHaveLength(1);
    expect(call('replay', small, '--program', noRetry).status).toBe(1);
  });

  it('runs a program that waits for signals', async () => {
    const waiting = patchedExample(
      'func main() {',
      'func main() {\nsignal.Notify(make(chan os.Signal, 1), os.Interrupt)',
    );
    const file = join(waiting, 'main.go');
    writeFileSync(file, readFileSync(file, 'utf8').replace('"os"', '"os"\n"os/signal"'));
    expect((await run(waiting, {})).found.get('lost-writes')).toMatchObject({ verdict: 'valid' });
  });

  it('runs the same directory as real processes', async () => {
    const plan = nodesPlan('broadcast', { loss: '0.1' }, 3000);
    const found = await checkNodes(EXAMPLE, plan);
    for (const name of ['lost-writes', 'no-crash']) expect(found.get(name)).toMatchObject({ verdict: 'valid' });
  });

  it('replay warns that the program has changed', () => {
    const dir = patchedExample('200 * time', '200 * time');
    const call = (...args: string[]) =>
      spawnSync(process.execPath, [cli, ...args, '--program', dir], { encoding: 'utf8' }).stdout;
    const runDir = join(dir, 'run');
    call('nemesis', '--time', '3s', '--members', '3', '--out', runDir);
    const unchanged = call('replay', runDir).split('\n');
    writeFileSync(join(dir, 'more.go'), 'package main\n');
    const added = call('replay', runDir)
      .split('\n')
      .filter((line) => !unchanged.includes(line));
    expect(added.map((line) => line.replace(/\b[0-9a-f]{8,}\b/g, '<hash>'))).toMatchInlineSnapshot(`
      [
        "the program has changed since that run: was node, program <hash>; now node, program <hash>",
      ]
    `);
  });

  it('reports the exit code and panic message of a crash', async () => {
    const { found } = await run(
      patchedExample('case "read", "recall":', 'case "read", "recall":\npanic("no reads today")'),
      {},
    );
    expect(JSON.stringify(found.get('no-crash'))).toMatch(/exit code 2.*no reads today/);
  });

  it('hints at the workload when a program panics on a request of another one', async () => {
    const { found } = await run(patchedExample('case "topology":', '$&\npanic("no such message")'), {});
    expect(found.get('no-crash')?.witness?.summary).toMatch(/no such message.*--workload/);
  });

  it('provides a file system that survives a kill', async () => {
    const dir = patchedExample('func main() {', 'func main() {\nuseFiles()');
    writeFileSync(join(dir, 'files.go'), USES_FILES);
    expect((await run(dir, {})).found.get('no-crash')).toMatchObject({ verdict: 'valid' });
    // Files survive a kill, unless the node restarts without state.
    const found = (await run(dir, { kill: 'one' })).found.get('no-crash');
    expect(found?.witness?.summary).toContain('it was here before');
    const withoutState = (plan: Plan): Plan => ({
      ...plan,
      faults: plan.faults.map((fault) => ({ ...fault, restart: 'without-state' }) as typeof fault),
    });
    const { found: emptied } = await run(dir, { kill: 'one' }, withoutState);
    expect(emptied.get('no-crash')).toMatchObject({ verdict: 'valid' });
  });

  it('an infinite loop crashes only its own node', async () => {
    const dir = patchedExample('case "read", "recall":', '$&\nfor len(messages) > 20 && me == "n1" {\n}');
    const { found, lines } = await rerunIfStalledAsync(() => run(dir, {}));
    expect(found.get('no-crash')?.witness?.summary).toMatch(/^n1 /);
    expect(maskNumbers(found.get('no-crash')?.witness?.summary)).toMatchInlineSnapshot(
      `"n# crashed at #: unexpected: it ran for more than # without yielding, probably in an infinite loop"`,
    );
    expect(lines.at(-1)).toMatchObject({ type: 'end', outcome: 'completed' });
  });

  it('reports the compiler error if the build fails', () => {
    const uncompilable = patchedExample('me = asked.NodeID', 'me = asked.Nodes');
    expect(() => createOpenSimNodes(uncompilable, () => undefined)).toThrow(/main\.go:\d+.*asked\.Nodes/);
  });
});
