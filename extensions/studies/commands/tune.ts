/** `hearsay tune`: compares candidate settings with the current ones, and reports the benefit and cost of each. */

import { join } from 'node:path';
import type { Command } from '@commander-js/extra-typings';
import { digestOf } from '../../../domain/model/canonical-json.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { withMaskedSettings } from '../../../domain/model/plans/masked-settings.ts';
import { exitCodeFor } from '../../../domain/model/results/exit-code.ts';
import { HEARSAY_VERSION } from '../../../domain/model/version.ts';
import { countedRuns, describeConditions, uncountedLines } from '../../../domain/slo/summary.ts';
import { writeSummary } from '../../../harness/app/execution/run-summary.ts';
import { FAULT_OPTIONS, faultsOf } from '../../../harness/app/options/fault-options.ts';
import { duration, repeated, under } from '../../../harness/app/options/option-kinds.ts';
import { parseFault } from '../../../harness/app/options/parse-fault.ts';
import { parseOverride } from '../../../harness/app/options/parse-options.ts';
import { checkPlacement, type PlanOptions, requestFor } from '../../../harness/app/options/plan-from-options.ts';
import { reworded, shared } from '../../../harness/app/options/run-options.ts';
import { type ParsedOptions, toRunRequest } from '../../../harness/app/options/run-request.ts';
import { loadSystemConfig, type SystemConfig, withConfig } from '../../../harness/app/options/system-config.ts';
import type { ProtocolSet } from '../../../harness/app/protocol-registry.ts';
import { identifyBuild } from '../../../harness/app/subjects/build-identity.ts';
import { chooseSubject } from '../../../harness/app/subjects/choose-subject.ts';
import type { Subject } from '../../../harness/app/subjects/subject.ts';
import { caveatLines, storedCaveats } from '../../../harness/app/text/caveat-lines.ts';
import { paragraphs, resultLine } from '../../../harness/app/text/terminal-text.ts';
import { createOutDirectory, KEEP_RUNS_OPTION } from '../../../harness/cli/common/flags.ts';
import { addCommand, type CommandHelp, EXIT_HELP, FAULT_NOTES } from '../../../harness/cli/common/help.ts';
import type { CliIo, Finish } from '../../../harness/cli/common/io.ts';
import { concurrencyOf } from '../../../harness/gates/runner/arm.ts';
import { makePlan } from '../../../harness/plan/make-plan.ts';
import type { SettingOverride } from '../../../harness/plan/plan-request.ts';
import { withProbes } from '../../../harness/plan/probes.ts';
import { writeAtomically } from '../../../harness/run/store/store.ts';
import { NEMESES } from '../../../nemesis/registry.ts';
import { UserError } from '../../../util/errors.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { plural } from '../../../util/format.ts';
import { maskSetting } from '../../../util/mask.ts';
import { forecast, formatMinutes, moreRunsHint } from '../tune/forecast.ts';
import {
  CONDITIONS,
  type Condition,
  runRounds,
  type TuneBudget,
  type TuneConfiguration,
  type TuneRounds,
} from '../tune/rounds.ts';
import { type Candidate, candidatesOf, chosenCandidates } from '../tune/settings.ts';
import { formatTuneResults, type TuneResult, tuneResultsOf } from '../tune/summary.ts';

const DEFAULTS = { budgetMs: 30 * 60_000, budget: '30m', runs: 20 } as const;
const FALSE_POSITIVE_LOSS = '5%';

const HELP: CommandHelp = {
  description: `Try other settings, and measure the benefit and cost of each. A setting runs with the given faults, and as often with ${FALSE_POSITIVE_LOSS} packet loss instead. That exposes the cost of short timeouts, false positives: a running member is marked dead or failed over. Ctrl-C stops, and prints the result so far.`,
  examples: [
    ['tune --system redis --kill n1 --for 30m'],
    ['tune --system redis --kill n1 --try redis.nodeTimeoutMs=5000'],
    ['tune --protocol swim --kill'],
  ],
  notes: {
    Links: 'Other link faults apply to both kinds of run: add --delay 50ms,20ms for distant members.',
    ...FAULT_NOTES,
    'Exit codes': [
      '0 at least one change was decided',
      '2 none was',
      EXIT_HELP.usage,
      '69 the system cannot run here',
      EXIT_HELP.interrupted,
    ],
  },
};

interface TuneCommandOptions extends ParsedOptions {
  readonly try?: readonly SettingOverride[] | undefined;
  readonly for?: number | undefined;
  readonly maxRuns?: number | undefined;
}

const OPTIONS = {
  ...under('What to tune:', {
    ...reworded({ system: 'a real system, or your adapter' }),
    ...shared('protocol', 'profile', 'set', 'binary', 'image', 'config'),
    try: repeated(
      '<key=value>',
      (text: string, before: readonly SettingOverride[] = []) => [...before, parseOverride(text, '--try')],
      'try only this value; repeatable (default: the settings that matter most, or all durations)',
    ),
  }),
  ...under('Budget, cluster and load:', {
    for: duration({ min: 1000 }, `time for all runs (default: ${DEFAULTS.budget})`),
    ...reworded({ maxRuns: `maximum runs per setting (default: ${DEFAULTS.runs})` }),
    ...shared('parallel'),
    ...reworded({
      members: 'cluster size (default: 7; a system has its own)',
      time: 'duration of load and faults (default: 20s, or as the subject, profile and checks need)',
    }),
    ...shared('workload', 'rate'),
  }),
  ...FAULT_OPTIONS,
  ...under('Seed and output:', {
    ...shared('seed'),
    ...KEEP_RUNS_OPTION,
    ...shared('json'),
  }),
};

export function addTuneCommand(program: Command, io: CliIo, finish: Finish, protocols: ProtocolSet): void {
  addCommand(program, 'tune', HELP, OPTIONS).action(async (options) =>
    finish(await tune({ ...options, faults: faultsOf(options) }, protocols, io)),
  );
}

async function tune(options: TuneCommandOptions, loaded: ProtocolSet, io: CliIo): Promise<number> {
  const { subject: subjectFlags, planning } = toRunRequest(options);
  const subject = await chooseSubject(subjectFlags, loaded);
  checkOptions(planning, subject);
  const config = await loadSystemConfig(planning.config, subject);
  const set = [...(config?.overrides ?? []), ...(planning.set ?? [])];
  const planWith = plannerOf({ ...planning, set }, subject, config);
  const configurationOf = (candidate: Candidate | undefined): TuneConfiguration => {
    const overrides = candidate === undefined ? set : settingsWith(set, candidate);
    return { name: fileNameOf(candidate), planOf: (condition, run) => planWith(overrides, condition, run) };
  };
  const planOf = (candidate?: Candidate): Plan => configurationOf(candidate).planOf('faults', 1);
  const first = planOf();
  const { protocols } = subject.registry.catalog;
  const candidates =
    options.try === undefined
      ? withoutConflicts(candidatesOf(first, protocols), planOf)
      : chosenCandidates(first, protocols, options.try);
  // Detects conflicting settings before the first run.
  for (const candidate of candidates) planOf(candidate);
  if (candidates.length === 0) {
    const names = first.channels.map(({ protocol }) => protocol).join(', ');
    throw new UserError('there is no setting to try', names, 'choose another protocol');
  }
  const configurations = [undefined, ...candidates].map(configurationOf);
  const placement = { cluster: subject.simulation.isSimulated ? 'sim' : subject.defaults.cluster, subject } as const;
  checkPlacement({}, placement.cluster, first.members.length);
  const budget = { rounds: options.maxRuns ?? DEFAULTS.runs, budgetMs: options.for ?? DEFAULTS.budgetMs };
  const estimate =
    placement.cluster === 'sim'
      ? undefined
      : forecast(first, configurations.length, concurrencyOf(placement, options.parallel), budget);
  const stored = options.out === undefined ? [] : configurations;
  const builds = await Promise.all(stored.map(({ planOf }) => identifyBuild(subject, planOf('faults', 1))));
  const outDir = createOutDirectory(options.out);
  const conditions = describeConditions(first, placement.cluster);
  io.stderr.write(`${conditions}; seed ${first.seed}\n`);
  if (config !== undefined) io.stderr.write(`${config.summary}\n`);
  const description = await subject.describe?.(first);
  if (description !== undefined) io.stderr.write(`${description}\n`);
  io.stderr.write(paragraphs(`testing ${candidates.map(({ title }) => title).join(', ')}`));
  if (estimate !== undefined) io.stderr.write(estimate);
  const log = (line: string): void => void io.stderr.write(`${line}\n`);
  const done = await runRounds({
    configurations,
    ...budget,
    parallel: options.parallel,
    target: placement,
    directory: outDir,
    log,
  });
  const results = tuneResultsOf(candidates, done.measured);
  const all = done.measured.flatMap(({ faults, loss }) => [faults, loss]);
  const counts = all.map((conditionRuns) => countedRuns(conditionRuns).length);
  const runs = { least: Math.min(...counts), most: Math.max(...counts) };
  const overloaded = all.flat().length - countedRuns(all.flat()).length;
  const caveats = storedCaveats(all.flat());
  const output: TuneOutput = {
    hearsay: HEARSAY_VERSION,
    ran: conditions,
    seed: first.seed,
    runs,
    ended: done.ended,
    overloaded,
    answers: results,
    ...(caveats.length > 0 && { caveats }),
  };
  if (outDir !== undefined) {
    const version = await subject.identity.version();
    for (const [index, { name, planOf }] of configurations.entries()) {
      for (const condition of CONDITIONS) {
        const runs = done.measured[index]?.[condition] ?? [];
        const parts = { cluster: placement.cluster, version, build: builds[index], runs };
        if (runs.length > 0) writeSummary(join(outDir.path, `${name}-${condition}`), planOf(condition, 1), parts);
      }
    }
    writeAtomically(join(outDir.path, 'tune.json'), `${JSON.stringify(output, withMaskedSettings, 1)}\n`);
  }
  const stream = options.json === true ? io.stderr : io.stdout;
  stream.write(`\n${formatTuneResults(results)}\n${paragraphs(...footerLines(done, runs, budget, results))}`);
  for (const line of caveatLines(caveats)) stream.write(`${line}\n`);
  if (outDir !== undefined) stream.write(`runs: ${outDir.path}\n`);
  const exitCode = done.ended === 'interrupted' ? EXIT.interrupted : exitCodeOf(results);
  const decided = results.filter(({ finding }) => finding !== 'unclear').length;
  const reason = `${decided} of ${plural(results.length, 'change')} decided;`;
  stream.write(`${resultLine(exitCode, reason, decided === 0 ? 'undecided' : 'done')}\n`);
  if (options.json === true) io.stdout.write(`${JSON.stringify(output, withMaskedSettings)}\n`);
  return exitCode;
}

/**
 * The output of `--json`. `ran` describes the test conditions, `overloaded` counts discarded runs, and `answers` has a
 * result per candidate.
 */
interface TuneOutput {
  readonly hearsay: string;
  readonly ran: string;
  readonly seed: string;
  /**
   * The minimum and maximum number of runs per setting and condition (faults, or loss only). Runs on an overloaded host
   * are excluded.
   */
  readonly runs: { readonly least: number; readonly most: number };
  readonly ended: TuneRounds['ended'];
  readonly overloaded: number;
  readonly answers: readonly TuneResult[];
  readonly caveats?: readonly string[];
}

function checkOptions(options: PlanOptions, { only: system }: Subject): void {
  if (system !== undefined && options.protocol !== undefined) {
    const hint = 'leave one of them out';
    throw new UserError('--system cannot be combined with --protocol', options.protocol.join(','), hint);
  }
  if (system === undefined && options.protocol === undefined) {
    const hint = 'add --system redis, or --protocol swim';
    throw new UserError('tune needs a system or a protocol', undefined, hint);
  }
  if (!options.faults?.length) {
    throw new UserError(
      'tune needs a fault, to measure the benefit of a setting',
      undefined,
      'add --kill or --partition',
    );
  }
}

function plannerOf(options: PlanOptions, subject: Subject, config: SystemConfig | undefined) {
  const request = requestFor(subject, options);
  const loss = NEMESES.filter(({ type }) => type === 'loss').map((kind) =>
    parseFault(kind, '--loss', FALSE_POSITIVE_LOSS),
  );
  const otherLinkFaults = request.faults.filter(
    ({ nemesis: { family, type } }) => family === 'link' && type !== 'loss',
  );
  return (overrides: readonly SettingOverride[], condition: Condition, run: number): Plan => {
    const seed = run === 1 ? request.seed : `${request.seed}-${run}`;
    const requested = condition === 'faults' ? request.faults : [...otherLinkFaults, ...loss];
    const { catalog } = subject.registry;
    const unprobed = makePlan({ ...request, overrides, faults: requested, seed }, catalog);
    // Only the runs with faults measure outages; the others measure bandwidth.
    const plan = condition === 'faults' ? withProbes(unprobed, catalog.protocols) : unprobed;
    return config === undefined ? plan : withConfig(plan, config, catalog);
  };
}

function settingsWith(set: readonly SettingOverride[], { override }: Candidate): SettingOverride[] {
  return [...set.filter(({ protocol, key }) => protocol !== override.protocol || key !== override.key), override];
}

/** Drops candidates that conflict with the other settings. */
function withoutConflicts(candidates: readonly Candidate[], plan: (candidate: Candidate) => Plan): Candidate[] {
  return candidates.filter((candidate) => {
    try {
      plan(candidate);
      return true;
    } catch (error) {
      if (error instanceof UserError) return false;
      throw error;
    }
  });
}

/** Returns `now` for the current settings, otherwise a name such as `redis-nodeTimeoutMs-5000`. */
function fileNameOf(candidate: Candidate | undefined): string {
  if (candidate === undefined) return 'now';
  const { protocol, key, text } = candidate.override;
  const value = maskSetting(key, text) === text ? text : `masked-${digestOf(text).slice(0, 6)}`;
  return `${protocol}-${key}-${value}`.replace(/[^A-Za-z0-9.-]/g, '-');
}

function footerLines(
  done: TuneRounds,
  { least: min, most: max }: TuneOutput['runs'],
  budget: TuneBudget,
  results: readonly TuneResult[],
): string[] {
  const stopReasons = {
    all: '',
    budget: `; stopped after the budget of ${formatMinutes(budget.budgetMs)}`,
    interrupted: '; interrupted',
    error: '; a cluster could not run',
  };
  return [
    `${min === max ? '' : `${min} to `}${plural(max, 'run')} of each setting${stopReasons[done.ended]}`,
    ...uncountedLines(done.measured.flatMap(({ faults, loss }) => [...faults, ...loss])),
    ...moreRunsHint(done, budget, results),
    'only these faults were tested: with other faults or higher latency, a change may have other costs',
  ];
}

function exitCodeOf(results: readonly TuneResult[]): number {
  return exitCodeFor({ unknown: results.every(({ finding }) => finding === 'unclear') });
}
