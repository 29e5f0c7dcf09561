/** A stall of the host changes neither the verdict nor the history of a simulation. */
// @module-tag slow
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, it } from 'vitest';
import { callCli } from '../../../harness/cli/call-cli.testkit.ts';
import { withStalls } from '../../../harness/test/e2e/stall.testkit.ts';
import { checkers } from '../../../workloads/registry.ts';
import { createSimNode } from '../../maelstrom/sim-node.ts';
import { asProtocolPlan } from '../../maelstrom/subject/program-as-protocol.ts';
import { nodesPlan } from '../../maelstrom/test/nodes.testkit.ts';
import { loadProgram, readProgram } from '../../sandbox/load-program.ts';
import { runTrial } from '../trial.ts';

const workDir = mkdtempSync(join(tmpdir(), 'hearsay-stall-'));
afterAll(() => rmSync(workDir, { recursive: true, force: true }));

/** The example that loses broadcasts in a partition, extended to log a line at each start. */
const program = join(workDir, 'node.mjs');
const example = fileURLToPath(new URL('../../../examples/nodes/broadcast-once.mjs', import.meta.url));
writeFileSync(program, `${readFileSync(example, 'utf8')}\nconsole.error('started');\n`, { mode: 0o755 });

const FLAGS = [
  '--program',
  program,
  '--cluster',
  'sim',
  '--members',
  '3',
  '--partition',
  '--time',
  '5s',
  '--seed',
  'a',
];

async function nemesis(name: string) {
  const out = join(workDir, name);
  const { code, stderr } = await callCli('nemesis', ...FLAGS, '--out', out);
  expect(code, stderr).toBe(1);
  const read = (file: string): string => readFileSync(join(out, file), 'utf8');
  const { verdict, properties, historyHash } = JSON.parse(read('verdict.json'));
  return {
    verdict,
    properties,
    historyHash,
    // Skip the header, which contains the wall-clock time.
    history: read('history.jsonl').split('\n').slice(1),
    log: read('members/n0.log'),
    files: readdirSync(out, { recursive: true }).sort(),
  };
}

it('nemesis stores the same files as without a stall', async () => {
  const { result, stalls } = await withStalls(() => nemesis('stalled'));
  expect(stalls).toBe(1);
  expect(result).toEqual(await nemesis('undisturbed'));
});

it('a search trial has the same result as without a stall', async () => {
  const plan = asProtocolPlan(nodesPlan('broadcast', { partition: true }, 5000));
  const parts = { checkers, protocols: new Map([['node', createSimNode(loadProgram(readProgram(program), program))]]) };
  const { result, stalls } = await withStalls(() => runTrial(plan, parts));
  expect(stalls).toBe(1);
  expect(result).toEqual(runTrial(plan, parts));
});
