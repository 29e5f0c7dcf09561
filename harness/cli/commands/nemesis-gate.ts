/** `nemesis --against`: runs two builds side by side, and prints their comparison. */
import { publishDirectory } from '../../app/execution/latest-link.ts';
import { shellQuote } from '../../app/execution/self-command.ts';
import { checkByzantineClaims } from '../../app/options/byzantine-claims.ts';
import { resolvePlacement } from '../../app/options/plan-from-options.ts';
import { readSlo } from '../../app/options/read-slo.ts';
import type { ProtocolSet } from '../../app/protocol-registry.ts';
import { resolveBaseline } from '../../app/subjects/baseline.ts';
import { subjectOf } from '../../app/subjects/choose-subject.ts';
import { type GateSide, gateDirectories, planSides, runGate } from '../../experiments/multi-run/gate.ts';
import { inResumableDirectory } from '../../experiments/runner/resumable-directory.ts';
import { UserError } from '../../model/errors.ts';
import { EXIT } from '../../model/verdict.ts';
import { MAX_RUNS } from '../../slo/compare.ts';
import { checkSameConditions, runConditionsOf } from '../../slo/conditions.ts';
import { plural } from '../../util/format.ts';
import type { CliIo } from '../common/io.ts';
import { describeRun } from '../common/run-and-show.ts';
import { showProgress } from '../common/run-many.ts';
import { showComparison } from '../common/show-comparison.ts';

export const GATE_DEFAULTS = { runs: 10, budgetFactor: 3 } as const;

export interface GateFlags {
  readonly against: readonly string[];
  readonly maxRuns?: number | undefined;
}

/** Returns the exit code of `compare --gate` for the two sides. */
export async function runGateAndShow(
  newer: GateSide,
  flags: GateFlags,
  protocols: ProtocolSet,
  io: CliIo,
): Promise<number> {
  const { runs = GATE_DEFAULTS.runs, parallel, planning, backend, output } = newer.request;
  const { maxRuns = Math.min(MAX_RUNS, GATE_DEFAULTS.budgetFactor * runs) } = flags;
  if (maxRuns < runs) throw new UserError('--max-runs is below --runs', String(maxRuns), `use at least ${runs}`);
  const write = (text: string): void => void io.stderr.write(text);
  const log = (line: string): void => write(`${line}\n`);
  const older = await resolveBaseline(flags.against, newer.request, protocols);
  const [before, after] = await planSides(older, newer, runs);
  const plan = after.first;
  const subject = subjectOf(plan, newer.subject);
  const unchecked = checkByzantineClaims(subject, planning, after, runs);
  const target = await resolvePlacement(subject, backend, plan.members.length, write);
  const { cluster } = target;
  const baseline = await resolvePlacement(
    subjectOf(before.first, older.subject),
    { ...backend, cluster },
    plan.members.length,
    write,
  );
  checkSameConditions(runConditionsOf(before.first, cluster), runConditionsOf(plan, cluster));
  const slo = await readSlo(output.slo, plan, write, target.subject);
  return inResumableDirectory(output.out, { kind: 'gate', plan, cluster, runs }, async (directory) => {
    for (const line of [unchecked, after.configSummary, ...after.warnings(cluster)]) if (line !== undefined) log(line);
    log(`${plural(runs, 'run')} of each build; the first: ${describeRun(plan, cluster)}`);
    let total = runs;
    const ended = await runGate({
      ...{ runs, maxRuns, parallel, log },
      before: { target: baseline, planOf: before.at },
      after: { target: { ...target, slo }, planOf: after.at },
      output: directory,
      onRun: (verdict, run, { name }) => showProgress(verdict, `${name}, run ${run} of ${total}`, io),
      onMoreRuns(more) {
        log(`undecided after ${plural(total, 'run')} of each build; going on to ${more}`);
        total = more;
      },
    });
    if (ended !== 'all') {
      log(`interrupted: nothing was compared; to resume, repeat the command with --out ${shellQuote(directory.path)}`);
      return EXIT.interrupted;
    }
    const dirs = gateDirectories(publishDirectory(directory.path, output.out));
    return showComparison(dirs.before, dirs.after, { ...output, gate: true, out: dirs.comparison, protocols }, io);
  });
}
