/** `hearsay doctor --system`: tests that an adapter works and that it can fail, and lists what it supports. */

import { randomUUID } from 'node:crypto';
import { formatCommand } from '../../../harness/app/execution/artifacts.ts';
import { shellQuote } from '../../../harness/app/execution/self-command.ts';
import type { SystemSubject } from '../../../harness/app/subjects/subject.ts';
import { paragraphs, resultLine } from '../../../harness/app/text/terminal-text.ts';
import type { CliIo } from '../../../harness/cli/common/io.ts';
import { jsonLine } from '../../../harness/cli/common/json-output.ts';
import { BASE_REQUEST } from '../../../harness/cli/common/plan-request.ts';
import { createStepLogger } from '../../../harness/cli/common/progress.ts';
import { markedProcesses } from '../../../harness/clusters/common/marked-processes.ts';
import { runExperiment } from '../../../harness/gates/runner/experiment.ts';
import { exitCodeOfVerdicts } from '../../../harness/model/exit-code.ts';
import type { Plan } from '../../../harness/model/plan.ts';
import { EXIT, hasViolation, type PropertyResult } from '../../../harness/model/verdict.ts';
import { makePlan } from '../../../harness/plan/make-plan.ts';
import { AdapterSupport, type Support } from '../../../harness/subjects/adapter/adapter-support.ts';
import { addTo } from '../../../impl/primitives/entries.ts';
import { NEMESES } from '../../../nemesis/registry.ts';
import { runControls } from '../controls/run-controls.ts';

const MEMBERS = 4;

/** Tests an adapter, prints a line for each check, and returns the exit code. */
export async function checkSystem(system: SystemSubject, json: boolean, io: CliIo): Promise<number> {
  const { name } = system.only;
  const stream = json ? io.stderr : io.stdout;
  const { timeMs, cluster } = system.defaults;
  stream.write(`${name}: two runs in parallel, about ${Math.ceil(timeMs / 1000)} s, then negative controls\n`);
  const envMarker = `HEARSAY_CHECK=${randomUUID()}`;
  process.env.HEARSAY_CHECK = envMarker.slice(envMarker.indexOf('=') + 1);
  let runs: readonly (readonly PropertyResult[])[] = [];
  const log = (line: string): void => void io.stderr.write(`${line}\n`);
  await runExperiment({
    arms: (['kill', 'partition'] as const).map((fault) => ({
      target: { cluster, subject: system },
      planOf: () => adapterCheckPlan(system, fault),
      progressOf: () => createStepLogger((step) => log(`run with a ${fault}: ${step}`)),
    })),
    runs: 1,
    parallel: 2,
    log,
    measure: ({ verdict }) => verdict,
    // No metric is used, so overload matters only if it left a property undecided.
    isConclusive: ({ properties }) =>
      hasViolation(properties) || properties.every(({ verdict }) => verdict !== 'unknown'),
    onRound(results) {
      runs = results.map(({ result }) => result.properties);
    },
  }).finally(() => delete process.env.HEARSAY_CHECK);
  const [killed, partitioned] = runs;
  if (killed === undefined || partitioned === undefined) return EXIT.interrupted;
  const cleanup = cleanupRow(system, envMarker);
  const controls = await runControls(system, log);
  if (controls === undefined) return EXIT.interrupted;
  const lines: readonly (readonly [label: string, verdict: PropertyResult['verdict'], reason: string])[] = [
    [
      'starts and forms a cluster',
      'valid',
      system.only.role === 'dissemination' ? 'all members responded' : 'all members listed each other as alive',
    ],
    resultRow('detects a crash', killed, 'detection'),
    resultRow('accepts a restarted member', killed, 'convergence'),
    resultRow('recovers from a partition', partitioned, 'convergence'),
    resultRow('does not crash', [...killed, ...partitioned], 'no-crash'),
    cleanup,
    ...controls.map(({ check, verdict, reason }) => [check, verdict, reason] as const),
  ];
  const { properties, metrics } = new AdapterSupport(system.only);
  stream.write(`\n${describeSupport('Properties', properties)}\n${describeSupport('Metrics', metrics)}\n`);
  for (const [label, verdict, reason] of lines) {
    const badge = { valid: 'ok  ', invalid: 'FAIL', unknown: '?   ', 'not-applicable': '-   ' }[verdict];
    stream.write(paragraphs(`${badge} ${label}: ${reason}`));
  }
  const checks = lines.map(([check, verdict, reason]) => ({ check, verdict, reason }));
  if (json) io.stdout.write(jsonLine({ system: name, checks, properties, metrics }));
  const verdicts = lines.map(([, verdict]) => verdict);
  const exitCode = exitCodeOfVerdicts(verdicts);
  const nemesis = formatCommand(`nemesis ${system.flags.map(shellQuote).join(' ')}`);
  const fault = hasViolation(killed) ? 'kill' : hasViolation(partitioned) ? 'partition' : undefined;
  if (exitCode === EXIT.ok)
    stream.write(`next: ${nemesis} --partition --loss 0.1\nor, if init wrote the adapter, repeat that command\n`);
  else if (fault !== undefined)
    stream.write(`for each member's views and log: ${nemesis} --${fault} --members ${MEMBERS} --profile quick\n`);
  const passed = verdicts.filter((verdict) => verdict === 'valid').length;
  const applicable = verdicts.filter((verdict) => verdict !== 'not-applicable').length;
  stream.write(`${resultLine(exitCode, `${passed} of ${applicable} checks passed;`)}\n`);
  return exitCode;
}

/** Kills the processes that members left on this machine, and returns the result row. */
function cleanupRow({ kind }: SystemSubject, envMarker: string) {
  const label = 'leaves no process behind';
  if (kind === 'image') return [label, 'not-applicable', 'processes end with their container'] as const;
  const leftovers = markedProcesses(envMarker);
  for (const line of leftovers) process.kill(Number.parseInt(line, 10), 'SIGKILL');
  if (leftovers.length === 0) return [label, 'valid', 'no process is left'] as const;
  return [label, 'invalid', `had to kill: ${leftovers.join('; ')}`] as const;
}

/** Lists what is supported, and groups the rest by the one thing to add. */
function describeSupport(title: string, all: readonly Support[]): string {
  const groups = new Map<string, string[]>([['supported', []]]);
  for (const { name, missing } of all) addTo(groups, missing === undefined ? 'supported' : `add ${missing} for`, name);
  return paragraphs(title, ...[...groups].map(([label, names]) => `  ${label}: ${names.join(', ') || 'none'}`));
}

/** Returns a result row for the worst verdict of the property `name`. */
function resultRow(label: string, properties: readonly PropertyResult[], name: string) {
  const order = ['invalid', 'unknown', 'not-applicable', 'valid'];
  const [worst] = properties
    .filter((property) => property.name === name)
    .sort((a, b) => order.indexOf(a.verdict) - order.indexOf(b.verdict));
  if (worst === undefined) return [label, 'not-applicable', `the adapter claims no ${name}`] as const;
  return [label, worst.verdict, worst.witness?.summary ?? worst.reason] as const;
}

function adapterCheckPlan(
  { only: system, defaults, choices: catalog }: SystemSubject,
  type: 'kill' | 'partition',
): Plan {
  const faults = NEMESES.filter((nemesis) => nemesis.type === type).map((nemesis) => ({
    nemesis,
    argument: nemesis.parse(true),
  }));
  const run = { seed: `check-${type}`, nodes: MEMBERS, timeMs: defaults.timeMs, protocols: [system.name] };
  return makePlan({ ...BASE_REQUEST, ...run, profile: 'quick', faults }, catalog);
}
