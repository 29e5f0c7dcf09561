/** differential.json, and the plans and commands that reproduce its findings. */

import { join } from 'node:path';
import { formatCommand } from '../../../../harness/app/execution/artifacts.ts';
import { shellQuote } from '../../../../harness/app/execution/self-command.ts';
import { builtinProtocols } from '../../../../harness/app/protocol-registry.ts';
import { planText } from '../../../../harness/model/plan.ts';
import { buildFlags } from '../../../../harness/subjects/protocol-sources.ts';
import type { DifferentialResult } from '../../differential/differential-search.ts';
import type { Example, Sides } from '../../differential/pair.ts';
import type { SearchedBuilds } from '../../explore-file.ts';
import type { SearchTally } from '../../tally.ts';
import { codeCoverageFiles } from '../code-coverage.ts';
import { systemFlagsFor } from '../systems/shrunk-failures.ts';
import type { ComparisonTask } from './builds.ts';

const DIFFERENTIAL_FILE = 'differential.json';

export interface DifferentialReport extends ComparisonTask, DifferentialResult {
  readonly hearsay: string;
  readonly exitCode: number;
  readonly identities: SearchedBuilds | undefined;
  readonly all: boolean;
  readonly minChange: number;
  readonly falsePositiveRate: number;
  /** Without the time to build. */
  readonly elapsedMs: number;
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

/** Returns the commands that repeat both runs of a pair, or undefined if its plans were not saved. */
export function commandsOf(
  example: Example,
  { builds, space, directory }: DifferentialReport,
): Sides<string> | undefined {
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
  return { old: commandOf('old'), new: commandOf('new') };
}

const findingsOf = ({ regressions, unconfirmed, shared, oldOnly, improvements }: DifferentialResult) => ({
  regressions,
  unconfirmed,
  shared,
  oldOnly,
  improvements,
});

/** Findings have commands in place of their plans. */
export function reportJson(report: DifferentialReport): string {
  const findings = Object.entries(findingsOf(report)).map(([key, list]) => [
    key,
    list.map((each) => ({
      ...each,
      example: { ...each.example, plans: undefined, commands: commandsOf(each.example, report) },
    })),
  ]);
  const tally = { ...report.tally, groups: undefined };
  return `${JSON.stringify({ format: 'hearsay-differential', version: 1, ...report, ...Object.fromEntries(findings), tally })}\n`;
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
