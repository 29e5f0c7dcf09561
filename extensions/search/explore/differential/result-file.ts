/** differential.json, and the plans and commands that reproduce its findings. */

import { join } from 'node:path';
import { planText } from '../../../../domain/model/plan.ts';
import { withMaskedSettings } from '../../../../domain/model/plans/masked-settings.ts';
import { DEFAULT_CHANGE } from '../../../../domain/slo/compare.ts';
import { formatCommand } from '../../../../harness/app/execution/artifacts.ts';
import { builtinProtocols } from '../../../../harness/app/protocol-registry.ts';
import { buildFlags } from '../../../../harness/subjects/protocol-sources.ts';
import { shellQuote } from '../../../../util/shell-quote.ts';
import type { Example, Finding, Sides } from '../../differential/pair.ts';
import type { DifferentialResult } from '../../differential/result.ts';
import type { SearchedBuilds } from '../../explore-file.ts';
import type { SearchTally } from '../../tally.ts';
import { codeCoverageFiles } from '../code-coverage.ts';
import { systemFlagsFor } from '../systems/shrunk-failures.ts';
import type { ComparisonTask } from './builds.ts';
import type { ChangedLines } from './changed-lines.ts';

const DIFFERENTIAL_FILE = 'differential.json';
/** So many further trials show a failure that one schedule in 100 has, with a probability of 95%. */
const FURTHER_TRIALS = 300;

export interface DifferentialReport extends ComparisonTask, DifferentialResult {
  readonly hearsay: string;
  readonly exitCode: number;
  readonly identities: SearchedBuilds | undefined;
  readonly all: boolean;
  readonly minChange: number;
  readonly failsOnFlaky: boolean;
  readonly falsePositiveRate: number;
  /** Without the time to build. */
  readonly elapsedMs: number;
  /** Undefined without Go source. */
  readonly changedLines: ChangedLines | undefined;
  /** With `--plan`, what was worse in its first pair. */
  readonly onPlan: readonly Finding[] | undefined;
  /** The actions and options that were left out, because the new build does not declare them. */
  readonly leftOut: readonly string[];
  /** What the new side tested and covered. */
  readonly tally: SearchTally;
  /** Where the files are, if any were written. */
  readonly directory: string | undefined;
}

function planFiles({ trial, schedule, plans }: Example): Sides<string> {
  const name = schedule === 0 ? `trial-${trial}` : `trial-${trial}-${schedule}`;
  const areEqual = JSON.stringify(plans.old) === JSON.stringify(plans.new);
  return { old: `${name}${areEqual ? '' : '.old'}.plan.json`, new: `${name}.plan.json` };
}

/** The commands that repeat each run of a pair. */
export interface Commands extends Sides<string> {
  /** For a finding that one run does not show: the command that compares the two. */
  readonly both?: string;
  /** For a flaky or undecided failure: the command that runs its plan with more schedules. */
  readonly further?: string;
}

/** Returns undefined if the plans were not saved. */
export function commandsOf(
  { name, example, failure }: Finding,
  { builds, space, directory, minChange, unconfirmed }: DifferentialReport,
): Commands | undefined {
  if (directory === undefined) return undefined;
  const commandOf = (side: keyof Sides<unknown>): string => {
    const upgradeTo = side === 'new' && example.isMixed ? builds.new.name : undefined;
    const { binary, files } = upgradeTo === undefined ? builds[side] : builds.old;
    const system = space.system && { ...space.system, binary: undefined };
    const words = [
      `nemesis --plan ${shellQuote(join(directory, planFiles(example)[side]))}`,
      system === undefined ? '--cluster sim' : systemFlagsFor(example.plans[side], system, 'sim'),
      ...buildFlags({ binary, upgradeTo }).map(shellQuote),
    ];
    return formatCommand(words.join(' '), { ...builtinProtocols(), sources: { files } });
  };
  const commands = { old: commandOf('old'), new: commandOf('new') };
  const words = [
    `explore --plan ${shellQuote(join(directory, planFiles(example)[example.isMixed ? 'new' : 'old']))}`,
    space.system === undefined
      ? `--protocol ${shellQuote(space.protocols.join(','))}`
      : systemFlagsFor(example.plans.old, { ...space.system, binary: undefined }, 'sim'),
    ...[...buildFlags({ binary: builds.new.binary }), '--against', builds.old.name].map(shellQuote),
    ...(minChange === DEFAULT_CHANGE ? [] : [`--min-change ${minChange}`]),
  ];
  const both = formatCommand(words.join(' '), { ...builtinProtocols(), sources: { files: builds.new.files } });
  return {
    ...commands,
    ...((failure === undefined || failure.isRelative) && { both }),
    ...(unconfirmed.some((each) => each.name === name) && { further: `${both} --runs ${FURTHER_TRIALS}` }),
  };
}

const findingsOf = ({ regressions, unconfirmed, shared, oldOnly, improvements, onPlan }: DifferentialReport) => ({
  regressions,
  unconfirmed,
  shared,
  oldOnly,
  improvements,
  ...(onPlan && { onPlan }),
});

/** Findings have commands in place of their plans. */
export function reportJson(report: DifferentialReport): string {
  const findings = Object.entries(findingsOf(report)).map(([key, list]) => [
    key,
    list.map((each) => ({
      ...each,
      example: { ...each.example, plans: undefined, commands: commandsOf(each, report) },
    })),
  ]);
  const tally = { ...report.tally, groups: undefined };
  return `${JSON.stringify({ format: 'hearsay-differential', version: 1, ...report, ...Object.fromEntries(findings), tally }, withMaskedSettings)}\n`;
}

/** Returns the texts by file name. */
export function reportFiles(report: DifferentialReport): Record<string, string> {
  const plans = Object.values(findingsOf(report))
    .flat()
    .flatMap(({ example }) =>
      (['old', 'new'] as const).map((side) => [planFiles(example)[side], planText(example.plans[side])]),
    );
  return {
    ...Object.fromEntries(plans),
    ...codeCoverageFiles(report.tally.code),
    [DIFFERENTIAL_FILE]: reportJson(report),
  };
}
