/** `nemesis --against`: runs two builds side by side, and prints their comparison. */

import { publishDirectory } from '../../app/execution/latest-link.ts';
import { readSloForRuns } from '../../app/options/read-slo-for-runs.ts';
import type { ProtocolSet } from '../../app/protocol-registry.ts';
import { type GateSide, runGate } from '../../gates/multi-run/gate.ts';
import { gateDirectories } from '../../gates/multi-run/output-files.ts';
import { type GateFlags, planGate } from '../../gates/multi-run/plan-gate.ts';
import { inResumableDirectory } from '../../gates/runner/resumable-directory.ts';
import { repeatsFault } from '../../model/plans/steps.ts';
import { EXIT } from '../../model/verdict.ts';
import { plural } from '../../util/format.ts';
import { shellQuote } from '../../util/shell-quote.ts';
import type { CliIo } from '../common/io.ts';
import { describeRun } from '../common/run-and-show.ts';
import { showProgress } from '../common/run-many.ts';
import { showComparison } from '../common/show-comparison.ts';

/** Returns the exit code of `compare --gate` for the two sides. */
export async function runGateAndShow(
  newer: GateSide,
  flags: GateFlags,
  protocols: ProtocolSet,
  io: CliIo,
): Promise<number> {
  const { parallel, output } = newer.request;
  const write = (text: string): void => void io.stderr.write(text);
  const log = (line: string): void => write(`${line}\n`);
  const { before, after, runs, maxRuns, notes } = await planGate(newer, flags, protocols, write);
  const { target, planOf } = after;
  const [plan, cluster] = [planOf(1), target.cluster];
  const slo = await readSloForRuns(output.slo, { ...target, planOf }, write);
  return inResumableDirectory(output.out, { kind: 'gate', plan, cluster, runs }, async (directory) => {
    for (const note of notes) log(note);
    log(`${plural(runs, 'run')} of each build; the first: ${describeRun(plan, cluster)}`);
    let total = runs;
    const sides = await runGate({
      runs,
      maxRuns,
      isRepeated: repeatsFault(plan) || undefined,
      parallel,
      log,
      before,
      after: { target: { ...target, slo }, planOf },
      output: directory,
      onRun: (verdict, run, { name }) => showProgress(verdict, `${name}, run ${run} of ${total}`, io),
      onMoreRuns(more) {
        log(`undecided after ${plural(total, 'run')} of each build; going on to ${more}`);
        total = more;
      },
    });
    if (sides === undefined) {
      log(`interrupted: nothing was compared; to resume, repeat the command with --out ${shellQuote(directory.path)}`);
      return EXIT.interrupted;
    }
    const dirs = gateDirectories(publishDirectory(directory.path, output.out));
    return showComparison(dirs.before, dirs.after, { ...output, gate: true, out: dirs.comparison, protocols }, io);
  });
}
