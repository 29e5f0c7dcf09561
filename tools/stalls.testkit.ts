/**
 * `npm run -s tool -- stalls correct|bug [COUNT] [SEED]` runs subjects under random stalls of the host, and counts the
 * verdicts. HEARSAY_TEST_CLI names another checkout's `dist/cli.js`. The runs stay in a temporary directory.
 */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { chartlessCli } from '../harness/cli/chartless-cli.testkit.ts';
import { type Draw, StallDraws } from '../harness/test/stalls/draws.testkit.ts';

/** Runs mostly wait. */
const CONCURRENCY = 6;
const [MAX_UNKNOWN, MIN_CAUGHT] = [0.3, 0.9];

const [kind = 'correct', countText, seed = '1'] = process.argv.slice(2);
const isBug = kind === 'bug';
const count = Number(countText ?? (isBug ? 40 : 100));
const directory = mkdtempSync(join(tmpdir(), 'hearsay-stalls-'));
const draws = new StallDraws(process.env.HEARSAY_TEST_CLI ?? chartlessCli(directory), directory);
const print = (line: string) => process.stdout.write(`${line}\n`);
const slosWith = ({ verdict }: Draw, status: string) => verdict?.slos.filter((slo) => slo.status === status) ?? [];

function show(index: number, draw: Draw): void {
  const { command, stalls, verdict, control, out } = draw;
  const when = stalls.map(({ atMs, forMs, member }) => `${member === undefined ? 'all' : 'one'} ${atMs}+${forMs}`);
  print(
    `${index} ${verdict?.verdict ?? 'failed'} (${control.verdict?.verdict} without): ${command}; ${when.join(', ')}`,
  );
  const missed = slosWith(draw, 'missed');
  if (verdict?.verdict === (isBug ? 'invalid' : 'valid') && missed.length === 0) return;
  for (const { name, verdict: result, reason } of verdict?.properties ?? [])
    if (result === 'invalid' || result === 'unknown') print(`  ${name} is ${result}: ${reason}`);
  for (const { metric, threshold, measured } of missed) print(`  missed ${metric} ${threshold}: ${measured}`);
  print(`  ${verdict === undefined ? draw.output : out}`);
}

const results: Draw[] = [];
let next = 0;
await Promise.all(
  Array.from({ length: CONCURRENCY }, async () => {
    while (next < count) {
      const index = next++;
      const draw = await (isBug ? draws.bug(`${seed}/${index}`) : draws.correct(`${seed}/${index}`));
      results.push(draw);
      show(index, draw);
    }
  }),
);
const [valid = 0, invalid = 0, unknown = 0] = ['valid', 'invalid', 'unknown'].map(
  (name) => results.filter(({ verdict }) => verdict?.verdict === name).length,
);
const [missed, undecided] = ['missed', 'unknown'].map(
  (status) => results.filter((draw) => slosWith(draw, status).length > 0).length,
);
print(`${count} runs: ${valid} valid, ${invalid} invalid, ${unknown} unknown`);
if (!isBug) print(`${missed} missed an SLO, and ${undecided} left one unknown`);
const holds = isBug
  ? valid === 0 && invalid >= MIN_CAUGHT * count
  : valid + unknown === count && missed === 0 && unknown <= MAX_UNKNOWN * count;
process.exitCode = holds ? 0 : 1;
