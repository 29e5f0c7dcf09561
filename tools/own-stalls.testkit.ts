/**
 * `npm run -s tool -- own-stalls [BUSY_LOOPS]` gates 20 services that freeze by their own fault, and four that do not.
 * HEARSAY_TEST_CLI names another checkout's `dist/cli.js`. The runs stay in a temporary directory.
 */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { chartlessCli } from '../harness/cli/chartless-cli.testkit.ts';
import { type Flaw, freezingGate } from '../harness/test/stalls/freezing-gate.testkit.ts';

const KINDS = [
  { work: 'spin', in: 'threads' },
  { work: 'spin', in: 'processes' },
  { work: 'spin', in: 'short-lived' },
  { work: 'flood', in: 'threads' },
  { work: 'flood', in: 'processes' },
] as const;

const ALONE = ['--parallel', '1'];
/** Every repetition is free of the flaw, so a gate passes if it discards the runs that have it. */
const gates: (readonly [Flaw, string[]])[] = [
  ...KINDS.flatMap((kind) =>
    [false, true].flatMap((all): [Flaw, string[]][] => [
      [{ ...kind, all, starts: [2] }, ALONE],
      [{ ...kind, all, starts: [1, 3] }, []],
    ]),
  ),
  ...[ALONE, [], [], []].map((flags): [Flaw, string[]] => [{ work: 'spin', starts: [] }, flags]),
];

const directory = mkdtempSync(join(tmpdir(), 'hearsay-own-stalls-'));
const cli = process.env.HEARSAY_TEST_CLI ?? chartlessCli(directory);
// Each has its own session, as another job would, and ends with this process.
const loops = Array.from({ length: Number(process.argv[2] ?? 0) }, () =>
  execa('sh', ['-c', `while kill -0 ${process.pid}; do :; done`], { detached: true, reject: false }),
);
let wrong = 0;
for (const [flaw, flags] of gates) {
  const { exitCode, starts, out } = await freezingGate(cli, directory, flaw, flags);
  if ((exitCode === 0) !== (flaw.starts.length === 0)) wrong++;
  process.stdout.write(`exit code ${exitCode}, ${starts} runs: ${JSON.stringify(flaw)} ${flags.join(' ')} ${out}\n`);
}
for (const loop of loops) loop.kill();
process.stdout.write(`${wrong} of ${gates.length} gates were wrong\n`);
process.exitCode = wrong === 0 ? 0 : 1;
