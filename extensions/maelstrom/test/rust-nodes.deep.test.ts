/** Rust programs run unmodified in the simulator. Skipped if cargo, its WASI target or wasm-opt is missing. */
// @module-tag slow
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import type { HistoryLine } from '../../../domain/model/history.ts';
import { createRegistry } from '../../../harness/app/registry.ts';
import { runPlan } from '../../../harness/run/run-plan.ts';
import { UnavailableError } from '../../../util/errors.ts';
import { createOpenSimNodes } from '../subject/open-maelstrom-sim.ts';
import { nodesPlan } from './nodes.testkit.ts';

const projectDir = mkdtempSync(join(tmpdir(), 'hearsay-rust-test-'));
afterAll(() => rmSync(projectDir, { recursive: true, force: true }));
cpSync(fileURLToPath(new URL('../../../harness/test/e2e/rust-node', import.meta.url)), projectDir, { recursive: true });
const source = join(projectDir, 'src', 'main.rs');

const open = () => createOpenSimNodes(projectDir, () => undefined);

/** Returns why the program cannot be built on this machine, or undefined if it can. */
function whyUnavailable(): string | undefined {
  try {
    open();
    return undefined;
  } catch (error) {
    if (error instanceof UnavailableError) return error.message;
    throw error;
  }
}

async function run(faults: Readonly<Record<string, string | true>>) {
  const lines: HistoryLine[] = [];
  const { properties } = await runPlan({
    plan: nodesPlan('unique-ids', faults, 5000),
    cluster: 'sim',
    deps: createRegistry().analyzerDeps,
    open: open(),
    record: (line) => lines.push(line),
  });
  return { lines, found: new Map(properties.map((property) => [property.name, property])) };
}

const reason = whyUnavailable();
describe.skipIf(reason !== undefined)(`Rust programs in the simulator (${reason ?? 'all is there'})`, () => {
  it('a program that sleeps and uses a file issues unique ids across kills, deterministically', async () => {
    const [first, second] = [await run({ kill: 'one' }), await run({ kill: 'one' })];
    for (const name of ['answers', 'no-crash'] as const)
      expect(first.found.get(name), name).toMatchObject({ verdict: 'valid' });
    expect(JSON.stringify(first.lines)).toBe(JSON.stringify(second.lines));
  });

  it('a program that spawns threads gets a hint to use --cluster local', async () => {
    writeFileSync(source, readFileSync(source, 'utf8').replace('fn main() {', '$&\n    thread::spawn(|| ());'));
    const witness = (await run({})).found.get('no-crash')?.witness?.summary;
    expect(witness).toMatch(/threads.*--cluster local/);
  });
});
