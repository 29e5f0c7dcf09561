/** A project's scenarios, as hearsay.yaml describes them, and their results. */

import type { AcceptedLogs } from '../../../domain/model/recorded/run-logs.ts';
import type { Expectation } from '../../../domain/model/results/expectation.ts';
import type { Slo } from '../../../domain/slo/slo-file.ts';
import type { RunOptions, Step } from '../../library/types.ts';
import type { SeriesSummary } from '../multi-run/series-summary.ts';
import type { UpgradePolicy } from './upgrade/policy.ts';
import type { UpgradeResult } from './upgrade/result.ts';

export const SUITE_FILE = 'hearsay.yaml';

export interface Scenario {
  readonly name: string;
  /** `FILE:LINE`, for messages. */
  readonly source: string;
  /** The file's options, overridden by the scenario's. Paths are relative to the current directory. */
  readonly options: Omit<RunOptions, 'slo' | 'out' | 'signal'>;
  /** The names of the options that come from the top of the file. */
  readonly inherited?: readonly string[];
  /** The file's SLOs that the scenario does not override. They apply only where they are due. */
  readonly sharedSlos: readonly Slo[];
  readonly slos: readonly Slo[];
  readonly expect: readonly Expectation[];
  readonly acceptedLogs?: AcceptedLogs | undefined;
  readonly acceptsOldFailures?: boolean | undefined;
  readonly primary?: readonly string[] | undefined;
  readonly hasOwnPrimary?: boolean | undefined;
  /** It has SLOs or primary metrics of its own, or no scenario of the file does. */
  readonly isMeasured?: boolean | undefined;
  readonly sloBudgetMs?: number | undefined;
  /** Whether SLOs on recoveries must be shown with confidence. By default they must, unless there is a time limit. */
  readonly needsConfidence?: boolean | undefined;
  /** They share one significance level, so a scenario has the same result whether or not the others run. */
  readonly scenariosInFile?: number;
  /** Set if the scenario runs two builds in one cluster. It then has no SLOs, and compares no metrics. */
  readonly upgrade?: UpgradeScenario;
}

export interface UpgradeScenario {
  readonly paths: Readonly<Record<string, readonly Step[]>>;
  readonly policy: UpgradePolicy;
}

export interface Suite {
  readonly path: string;
  /** A shell command that builds the subject, run in the file's directory. */
  readonly build?: string | undefined;
  readonly timeLimitMs?: number | undefined;
  /** Patterns as in a .gitignore at the repository's root: the files whose change may leave the build the same. */
  readonly noEffect?: readonly string[] | undefined;
  /** The scenarios that do not run, and only stand for the file's other subjects. Those may be absent. */
  readonly omitted?: readonly string[] | undefined;
  /** The SLO files that the scenarios name. */
  readonly ownFiles?: readonly string[] | undefined;
  readonly scenarios: readonly Scenario[];
}

export interface ScenarioResult {
  readonly name: string;
  /** Its exit code is `model.result.exitCode`, and its page `runs.report`. */
  readonly series: SeriesSummary;
}

/** A scenario that has no result, because its cluster did not start or the suite was interrupted. */
export interface ScenarioError {
  readonly name: string;
  readonly error: string;
  readonly exitCode: number;
  /** Set if it is a check of `doctor` that did not pass: its run's page, and the command that repeats it. */
  readonly check?: { readonly report: string | undefined; readonly command: string } | undefined;
}

export interface UpgradeOutcome {
  readonly name: string;
  readonly upgrade: UpgradeResult;
  readonly exitCode: number;
}

export type Outcome = ScenarioResult | UpgradeOutcome | ScenarioError;

/** What tests must have in common for their results to be combined. */
export type SuiteInputs = Readonly<Record<string, string | number | boolean | undefined>>;

export interface SuiteResult {
  readonly dir: string;
  /** Undefined if tests with different seeds were combined. */
  readonly seed: string | undefined;
  readonly inputs?: SuiteInputs;
  /** The tested commit, such as `1a2b3c4` or `1a2b3c4-dirty`. Undefined outside a repository. */
  readonly revision?: string | undefined;
  /** What it was compared with, such as `main (5d6e7f8)`. */
  readonly against?: string | undefined;
  /** Set if `--against` was given and skipped, such as `not compared with main: its build failed`. */
  readonly notCompared?: string | undefined;
  /** The tracked files that differ between the revisions, if both sides ran the same build all the same. */
  readonly untestedChanges?: readonly string[] | undefined;
  /** Those of them that should have changed the build, if any. They keep the test from passing. */
  readonly missedChanges?: readonly string[] | undefined;
  /** The tracked files that differ between the revisions. */
  readonly changedFiles?: readonly string[] | undefined;
  /** Set if the scenarios ran for another command than `test`. Its own result then heads the page. */
  readonly ranFor?: { readonly exitCode: number; readonly reason: string; readonly notes: readonly string[] };
  /** The scenarios of the file that were not selected. */
  readonly omitted?: readonly string[] | undefined;
  readonly timeLimitMs?: number | undefined;
  /** What a command that repeats a scenario needs, apart from its name and seed. */
  readonly flags?: Readonly<Record<string, string | number | boolean | undefined>> | undefined;
  readonly scenarios: readonly Outcome[];
  readonly exitCode: number;
}
