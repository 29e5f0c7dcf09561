/** The path of `hearsay nemesis` for one build: plan, choose a backend, run, and restore an attached cluster. */
import { join } from 'node:path';
import { declarationOf } from '../../../domain/model/claims/declarations.ts';
import { type Plan, planText } from '../../../domain/model/plan.ts';
import { exitCodeFor } from '../../../domain/model/results/exit-code.ts';
import { loadTimeOf } from '../../../domain/slo/conditions.ts';
import type { Setting } from '../../../impl/protocol.ts';
import { createOutputDirectory, writeOutputFiles } from '../../app/execution/files.ts';
import { checkByzantineClaims } from '../../app/options/byzantine-claims.ts';
import { checkPlacement, resolvePlacement } from '../../app/options/plan-from-options.ts';
import { readSloForRuns } from '../../app/options/read-slo-for-runs.ts';
import type { ParsedOptions, RunRequest } from '../../app/options/run-request.ts';
import { subjectOf } from '../../app/subjects/choose-subject.ts';
import type { Subject } from '../../app/subjects/subject.ts';
import { requestedBackend } from '../../app/support/check-support.ts';
import { planSupportedRuns } from '../../app/support/plan-supported-runs.ts';
import { FILES } from '../../run/store/store.ts';
import { baselineShiftNote, faultShiftOf } from '../common/fault-shift.ts';
import type { CliIo } from '../common/io.ts';
import { runAndShow } from '../common/run-and-show.ts';
import { withRestoration } from '../common/with-restoration.ts';

/** Returns the exit code. With `--runs` or `--baseline`, the plan is one of a series. */
export async function planAndRun(
  given: Subject,
  { planning, backend, output }: RunRequest,
  options: ParsedOptions,
  io: CliIo,
): Promise<number> {
  const log = (line: string | undefined): void => void (line !== undefined && io.stderr.write(`${line}\n`));
  const baseline =
    output.baseline === undefined
      ? undefined
      : (await import('../../gates/multi-run/read-summary.ts')).readSummary(output.baseline);
  const runs = options.runs ?? baseline?.runs.length;
  const timing = { faultShift: faultShiftOf(planning, baseline), baselineTime: baseline && loadTimeOf(baseline) };
  const planned = await planSupportedRuns(
    given,
    { planning: { ...planning, ...timing }, backend, isPlanOnly: options.planOnly },
    runs,
  );
  const plan = planned.first;
  const subject = subjectOf(plan, given);
  const logNotes = (cluster: string): void => [planned.configSummary, ...planned.warnings(cluster)].forEach(log);

  if (options.planOnly === true) {
    checkPlacement(backend, requestedBackend(backend, subject), 0);
    logNotes(requestedBackend(backend, subject));
    if (planning.plan === undefined) log(`seed ${plan.seed}`);
    writePlan(plan, output.out, io);
    return exitCodeFor({});
  }

  log(checkByzantineClaims(subject, planning, planned, runs));
  const write = (text: string): void => void io.stderr.write(text);
  const target = await resolvePlacement(subject, backend, plan.members.length, write);
  const placement = {
    ...target,
    slo: await readSloForRuns(output.slo, { ...target, planOf: planned.at, planning }, write),
  };
  logNotes(placement.cluster);
  if (baseline !== undefined && planning.faultShift === undefined)
    io.stderr.write(baselineShiftNote(planned, baseline));

  const flags = { ...output, note: defaultsNote(subject, planning, plan) };
  return withRestoration(subject, output, io, async () => {
    if (!runs) return runAndShow(plan, placement, flags, io);
    const { runManyAndShow } = await import('../common/run-many.ts');
    return runManyAndShow({ runs, parallel: options.parallel }, planned.at, placement, flags, io);
  });
}

/** Returns the subject's caveat about a profile or workload that was left at its default, if it has one. */
function defaultsNote(
  { defaults: { notes }, registry }: Subject,
  planning: RunRequest['planning'],
  { channels }: Plan,
): string | undefined {
  if (planning.plan !== undefined) return undefined;
  const settings = channels.flatMap((channel) =>
    Object.values<Setting<unknown>>(declarationOf(channel, registry.catalog.protocols)?.settings ?? {}),
  );
  const hasProfiles = settings.some(({ quick }) => quick !== undefined);
  const profileNote = planning.profile === undefined && hasProfiles ? notes?.profile : undefined;
  return profileNote ?? (planning.workload === undefined ? notes?.workloads : undefined);
}

function writePlan(plan: Plan, out: string | undefined, io: CliIo): void {
  const text = planText(plan);
  if (out === undefined) {
    io.stdout.write(text);
    return;
  }
  writeOutputFiles(createOutputDirectory(out, 'choose a new directory with --out'), { [FILES.plan]: text });
  io.stderr.write(`plan: ${join(out, FILES.plan)}\n`);
}
