/** `hearsay doctor --system`: tests that an adapter works and that it can fail, and lists what it supports. */

import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import type { Plan } from '../../../domain/model/plan.ts';
import type { PropertyName } from '../../../domain/model/properties/catalogue.ts';
import { exitCodeFor, exitCodeOfVerdicts } from '../../../domain/model/results/exit-code.ts';
import { evidenceOf } from '../../../domain/model/results/harm.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import { UserError } from '../../../util/errors.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { plural } from '../../../util/format.ts';
import { shellQuote } from '../../../util/shell-quote.ts';
import { AdapterSupport, type Support } from '../../adapters/adapter-support.ts';
import { formatCommand } from '../../app/execution/artifacts.ts';
import type { SystemSubject } from '../../app/subjects/subject.ts';
import { paragraphs, resultLine } from '../../app/text/terminal-text.ts';
import { markedProcesses } from '../../clusters/common/marked-processes.ts';
import { controlRuns } from '../../gates/controls/control-plans.ts';
import { type AdapterCheck, runControls } from '../../gates/controls/run-controls.ts';
import { writeSuiteFiles } from '../../gates/suite/output/suite-files.ts';
import type { PlannedScenario } from '../../gates/suite/plan-scenario.ts';
import { planScenario } from '../../gates/suite/plan-scenario.ts';
import { firstOf } from '../../gates/suite/proposal/alternatives.ts';
import { type Options, standardScenarios, withDefaults } from '../../gates/suite/proposal/standard-scenarios.ts';
import { runSuite } from '../../gates/suite/run-suite.ts';
import { SUITE_FILE, type SuiteResult } from '../../gates/suite/suite.ts';
import { FILES } from '../../run/store/store.ts';
import type { CliIo } from '../common/io.ts';
import { jsonLine } from '../common/json-output.ts';
import { createStepLogger } from '../common/progress.ts';

/** With two runs of a scenario, the seed member is the victim in one. */
const RUNS = 2;
/** For a run's start, the convergence after its heal, and its report. */
const RUN_OVERHEAD_MS = 8000;

/** The flags of `doctor --system`. */
interface AdapterCheckRequest {
  readonly system?: string | undefined;
  readonly binary?: string | undefined;
  readonly image?: string | undefined;
  readonly cluster?: 'netns' | 'docker' | undefined;
  readonly json?: boolean | undefined;
}

interface Row extends AdapterCheck {
  /** Whose failure it is if the check fails. */
  readonly party: 'adapter' | 'service';
}

/**
 * Tests an adapter with a crash and a partition, prints a line for each check, and returns the exit code.
 */
export async function checkSystem(system: SystemSubject, request: AdapterCheckRequest, io: CliIo): Promise<number> {
  const { json, ...given } = request;
  const stream = json ? io.stderr : io.stdout;
  const log = (line: string): void => void io.stderr.write(`${line}\n`);
  const envMarker = `HEARSAY_CHECK=${randomUUID()}`;
  process.env.HEARSAY_CHECK = envMarker.slice(envMarker.indexOf('=') + 1);
  const ran = await runAll(system, given, log).finally(() => delete process.env.HEARSAY_CHECK);
  if (ran === undefined) return EXIT.interrupted;
  const cleanup = cleanupRow(system, envMarker);
  const { suite, controls, crash, partition } = ran;
  const formed =
    system.only.role === 'dissemination' ? 'all members responded' : 'all members listed each other as alive';
  const all = [...crash, ...partition];
  const checks: readonly Row[] = [
    { party: 'adapter', check: 'starts and forms a cluster', verdict: 'valid', reason: formed },
    ...[cleanup, ...controls].map((each) => ({ party: 'adapter' as const, ...each })),
    resultRow('detects a crash', crash, 'detection'),
    resultRow('accepts a restarted member', crash, 'convergence'),
    resultRow('recovers from a partition', partition, 'convergence'),
    resultRow('clears false suspicions', partition, 'refutation'),
    resultRow('does not crash', all, 'no-crash'),
    resultRow('keeps responding', all, 'responsiveness'),
  ];
  const exitCode = exitCodeOfVerdicts(checks.map(({ verdict }) => verdict));
  const verdicts = checks.map(({ verdict }) => verdict);
  const passed = verdicts.filter((verdict) => verdict === 'valid').length;
  const count = `${passed} of ${verdicts.filter((verdict) => verdict !== 'not-applicable').length} checks`;
  const ranFor = { exitCode, reason: `${count} of doctor passed`, notes: [] };
  await writeSuiteFiles({ ...withFailedChecks(suite, [cleanup, ...controls], system), ranFor });
  const { properties, metrics } = new AdapterSupport(system.only);
  stream.write(`\n${describeSupport('Properties', properties)}\n${describeSupport('Metrics', metrics)}`);
  for (const [party, heading] of Object.entries({ adapter: 'The adapter', service: 'The service' })) {
    stream.write(`\n${heading}\n`);
    for (const { check, verdict, reason, report } of checks.filter((each) => each.party === party)) {
      const badge = { valid: 'ok  ', invalid: 'FAIL', unknown: '?   ', 'not-applicable': '-   ' }[verdict];
      stream.write(paragraphs(`${badge} ${check}: ${reason}`));
      if (report !== undefined) stream.write(`     its run: ${report}\n`);
    }
  }
  if (json) io.stdout.write(jsonLine({ system: system.only.name, checks, properties, metrics, runs: suite.dir }));
  const failures = checks.filter(({ verdict }) => verdict === 'invalid');
  const failed = failures.find(({ party, mayBeService }) => party === 'adapter' && !mayBeService) ?? failures[0];
  stream.write(`\nreport: ${join(suite.dir, FILES.report)}\n${nextStep(system, failed, exitCode, ran.profile)}`);
  const blame = failed === undefined ? '' : `${blameOf(failed)}; `;
  stream.write(`${resultLine(exitCode, `${blame}${count} passed;`)}\n`);
  return exitCode;
}

/** Puts the adapter's checks that did not pass before the scenarios, so that the page agrees with the terminal. */
function withFailedChecks(suite: SuiteResult, checks: readonly AdapterCheck[], { flags }: SystemSubject): SuiteResult {
  const command = formatCommand(`doctor ${flags.map(shellQuote).join(' ')}`);
  const failed = checks
    .filter(({ verdict }) => verdict === 'invalid' || verdict === 'unknown')
    .map(({ check, verdict, reason, report }) => ({
      name: check,
      error: reason,
      exitCode: exitCodeOfVerdicts([verdict]),
      check: { report, command },
    }));
  const codes = [suite.exitCode, ...failed.map(({ exitCode }) => exitCode)];
  const exitCode =
    failed.length === 0
      ? suite.exitCode
      : exitCodeFor({ invalid: codes.some((code) => code === EXIT.invalid), unknown: true });
  return { ...suite, scenarios: [...failed, ...suite.scenarios], exitCode };
}

/** A member that does not respond may be either's fault; its witness says which. */
const blameOf = ({ party, check, mayBeService }: Row): string =>
  party === 'adapter'
    ? `the adapter ${mayBeService ? 'or the service ' : ''}is wrong`
    : check === 'keeps responding'
      ? 'a member did not respond'
      : 'the service failed';

function nextStep(
  { flags, kind, defaults }: SystemSubject,
  failed: Row | undefined,
  exitCode: number,
  profile?: string,
): string {
  const cluster = kind === 'system' && defaults.cluster === 'docker' ? ' --cluster docker' : '';
  const nemesis = formatCommand(`nemesis ${flags.map(shellQuote).join(' ')}${cluster}`);
  if (exitCode === EXIT.ok)
    return `next: ${nemesis}${profile ? ` --profile ${profile}` : ''} --partition --loss 0.1\nor, if init wrote the adapter, repeat that command\n`;
  if (failed === undefined) return '';
  if (failed.mayBeService)
    return paragraphs(
      'The logs in the report of that run show whether the service did what the adapter did not report.',
    );
  return paragraphs(
    failed.party === 'adapter'
      ? "Fix the adapter first: until then, the service's results may be wrong too."
      : "The report has each member's views and log. If the service only needs more time, raise the adapter's bounds. Otherwise fix the service, or go on with init, which lists its failures for review.",
  );
}

/** Resolves to undefined if interrupted. Rejects with a UserError if the cluster does not start. */
async function runAll(system: SystemSubject, given: Options, log: (line: string) => void) {
  const shared = await withDefaults(given);
  const standard = firstOf(await standardScenarios(shared), ({ options }) => options.steps === undefined);
  const scenarios = Object.entries({
    crash: standard.crash,
    partition: standard.partition,
  }).flatMap(([name, own]) =>
    typeof own === 'object'
      ? { name, source: 'doctor', options: { ...shared, ...own }, sharedSlos: [], slos: [], expect: [] }
      : [],
  );
  const flags = { runs: RUNS, seed: 'doctor', log };
  const planned = await Promise.all(scenarios.map((each) => planScenario(each, { ...flags, log: () => undefined })));
  log(estimateOf(system, planned));
  // They come first, so that an adapter whose cluster does not start fails only once.
  const controls = await runControls(system, log);
  if (controls === undefined) return undefined;
  const results = new Map<string, PropertyResult[]>();
  const ran = await runSuite(
    { path: SUITE_FILE, scenarios },
    {
      ...flags,
      progressOf: (name, run) => createStepLogger((step) => log(`${name}, run ${run}: ${step}`)),
      onRun({ properties }, { scenario }) {
        for (const property of properties) results.getOrInsertComputed(scenario, () => []).push(property);
      },
    },
  );
  if (ran.exitCode === EXIT.interrupted) return undefined;
  const failure = ran.scenarios.find((each) => 'error' in each);
  if (failure !== undefined)
    throw Object.assign(new UserError('', undefined, '', failure.exitCode), { message: failure.error });
  return {
    suite: ran,
    profile: shared.profile,
    controls,
    crash: results.get('crash') ?? [],
    partition: results.get('partition') ?? [],
  };
}

function estimateOf(system: SystemSubject, planned: readonly PlannedScenario[]): string {
  const lengthOf = ({ closing, members }: Plan): number =>
    closing.healAtMs + members.length * (system.startMs ?? 0) + RUN_OVERHEAD_MS;
  const runs = planned.flatMap(({ after }) =>
    Array.from({ length: RUNS }, (_, index) => lengthOf(after.planOf(index + 1))),
  );
  const controls = controlRuns(system).map(({ plan }) => lengthOf(plan));
  const [least, most] = [
    Math.max(...runs) + Math.min(...controls),
    [...runs, ...controls].reduce((sum, ms) => sum + ms),
  ];
  const seconds = (ms: number): number => 10 * Math.round(ms / 10_000);
  return `${system.only.name}: negative controls, then ${plural(runs.length, 'run')} with faults; ${seconds(least)} to ${seconds(most)} s, depending on how many run at once, and longer if a member does not recover`;
}

/** Lists what is supported, and groups the rest by the one thing to add. */
function describeSupport(title: string, all: readonly Support[]): string {
  const groups = new Map<string, string[]>([['supported', []]]);
  for (const { name, missing } of all)
    groups.getOrInsertComputed(missing === undefined ? 'supported' : `add ${missing} for`, () => []).push(name);
  return paragraphs(title, ...[...groups].map(([label, names]) => `  ${label}: ${names.join(', ') || 'none'}`));
}

/** Kills the processes that members left on this machine, and returns the result row. */
function cleanupRow({ kind }: SystemSubject, envMarker: string): AdapterCheck {
  const check = 'leaves no process behind';
  if (kind === 'image') return { check, verdict: 'not-applicable', reason: 'processes end with their container' };
  // Members have exited, so a child of this process is one of hearsay's own helpers, such as its bundler.
  const leftovers = markedProcesses(envMarker, process.pid);
  for (const line of leftovers) process.kill(Number.parseInt(line, 10), 'SIGKILL');
  if (leftovers.length === 0) return { check, verdict: 'valid', reason: 'no process is left' };
  return { check, verdict: 'invalid', reason: `had to kill: ${leftovers.join('; ')}` };
}

/** Returns a result row for the worst verdict of the property `name`. */
function resultRow(check: string, properties: readonly PropertyResult[], name: PropertyName): Row {
  const order = ['invalid', 'unknown', 'not-applicable', 'valid'];
  const [worst] = properties
    .filter((property) => property.name === name)
    .sort((a, b) => order.indexOf(a.verdict) - order.indexOf(b.verdict));
  const reason = worst && (evidenceOf(worst.witness).join(' ') || worst.reason);
  return {
    party: 'service',
    check,
    verdict: worst?.verdict ?? 'not-applicable',
    reason: reason ?? `the adapter claims no ${name}`,
  };
}
