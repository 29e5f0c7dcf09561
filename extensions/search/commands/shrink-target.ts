/** What `hearsay shrink` runs its plans on: protocols, a Maelstrom program, or a system in the simulator. */

import { dirname, join } from 'node:path';
import { isProgram } from '../../../domain/model/claims/declarations.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { PropertyName } from '../../../domain/model/properties/catalogue.ts';
import type { ScopedExpectation } from '../../../domain/model/results/expectation.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import { buildFlagsFor, formatCommand } from '../../../harness/app/execution/artifacts.ts';
import { checkUpgradeTarget, withUpgrade } from '../../../harness/app/options/plan-upgrade.ts';
import { readPlanOrRun } from '../../../harness/app/options/read-plan-argument.ts';
import type { ProtocolSet } from '../../../harness/app/protocol-registry.ts';
import { isAdapter } from '../../../harness/app/subjects/builtin-systems.ts';
import { subjectOf } from '../../../harness/app/subjects/choose-subject.ts';
import { protocolSubject } from '../../../harness/app/subjects/protocols.ts';
import type { Subject } from '../../../harness/app/subjects/subject.ts';
import { resolveSystem } from '../../../harness/app/systems/real-system.ts';
import { UserError } from '../../../util/errors.ts';
import { shellQuote } from '../../../util/shell-quote.ts';
import { withGoBuilds } from '../../go/subject/go-builds.ts';
import { nodes } from '../../maelstrom/declaration.ts';
import { nodeProgram } from '../../maelstrom/subject/program.ts';
import { asProtocolPlan, withProgram } from '../../maelstrom/subject/program-as-protocol.ts';
import { needsNewBuild } from '../differential/mixed-versions.ts';
import { EXPLORE_FILE, readExploreFile } from '../explore/stored-search.ts';
import { isConfirmable, runCommand } from '../explore/systems/shrunk-failures.ts';
import { SystemTrials } from '../explore/systems/system-trials.ts';
import type { SearchedSystem } from '../generate/trial-space.ts';
import { behaviourLookup, quickSettings, violationsBy } from '../shrink/oracle.ts';
import { FEW_REGENERATED, type ShrinkOptions } from '../shrink/shrink.ts';
import { runsService, runTrial, violatedProperties } from '../trial.ts';

export interface ShrinkTargetFlags extends Omit<SearchedSystem, 'system'> {
  readonly system?: string | undefined;
  readonly program?: string | undefined;
  readonly expect?: readonly ScopedExpectation[] | undefined;
}

export interface ShrinkTarget extends Awaited<ReturnType<typeof readPlanOrRun>> {
  readonly subject: Subject;
  /** Resolves to the subject on real processes. Rejects with a UserError if that is unknown. */
  realSubject(): Promise<Subject>;
  /** The violations in a full run of the given plan. */
  readonly violations: readonly PropertyResult[];
  readonly options: Pick<ShrinkOptions, 'defaultSettings' | 'behavioursOf' | 'maxRegenerated'>;
  violationsBy(plan: Plan, isFull: boolean): readonly PropertyResult[];
  /** Returns the commands to run next on the stored plan, by label. `cluster` is where it is known to fail. */
  commands(plan: Plan, path: string, property: PropertyName, cluster: string): Readonly<Record<string, string>>;
}

/** Reads the plan at `path`, and runs it once. Rejects with a UserError if the simulator cannot. */
export async function shrinkTarget(path: string, flags: ShrinkTargetFlags, loaded: ProtocolSet): Promise<ShrinkTarget> {
  const target = await readTarget(path, flags, loaded);
  if (target.plan.steps === undefined) return target;
  throw new UserError(
    'a plan with steps cannot be shrunk in the simulator',
    path,
    isAdapter(target.subject.only)
      ? 'use --cluster netns'
      : 'shorten the scenario to the step that the violation names',
  );
}

async function readTarget(path: string, flags: ShrinkTargetFlags, loaded: ProtocolSet): Promise<ShrinkTarget> {
  const { program, system, binary, strict, upgradeTo, expect } = flags;
  const systemFlags = { binary, strict, upgradeTo };
  if (system !== undefined && program !== undefined)
    throw new UserError('--system and --program cannot be combined', program, 'leave one of them out');
  if (system !== undefined) return systemTarget(path, { system, ...systemFlags }, expect);
  const declared = withProgram(loaded, program);
  const simulated = protocolSubject(declared);
  const read = await readPlanOrRun(path, simulated.registry.catalog);
  const plan = program === undefined ? read.plan : asProtocolPlan(read.plan);
  const { only } = subjectOf(plan, simulated);
  if (only !== undefined && isProgram(only))
    return systemTarget(path, { system: only.name, ...systemFlags }, expect, read);
  if (only !== undefined) throw notSimulatedError(only.name, path);
  if (strict !== undefined) throw new UserError('this flag needs a plan of a system', '--strict', 'leave it out');
  const names = plan.channels.map(({ protocol }) => protocol);
  const protocols = withGoBuilds(declared, { protocols: names, binary, upgradeTo: upgradeTo?.join(',') });
  const subject = program === undefined ? protocolSubject(protocols) : nodeProgram(program);
  if (upgradeTo === undefined && needsNewBuild(plan)) checkUpgradeTarget(plan, subject);
  const { catalog, byName } = protocols;
  const analyzerDeps = { ...protocols.analyzerDeps, expect };
  return {
    ...read,
    plan,
    subject,
    realSubject: async () => subject,
    violations: violationsBy(plan, analyzerDeps, catalog, true),
    options: {
      defaultSettings: quickSettings(byName),
      behavioursOf: behaviourLookup(byName),
      maxRegenerated: runsService(plan, analyzerDeps) ? FEW_REGENERATED : undefined,
    },
    violationsBy: (candidate, isFull) => violationsBy(candidate, analyzerDeps, catalog, isFull),
    commands(shrunk, planPath, property, cluster) {
      const replayWith = (flag: string): string =>
        formatCommand(
          `replay ${shellQuote(planPath)} ${flag} --property ${property}${buildFlagsFor(shrunk, protocols.sources.builds)}`,
          protocols,
        );
      return { replay: replayWith(`--cluster ${cluster}`), 'violating step': replayWith('--break') };
    },
  };
}

async function systemTarget(
  path: string,
  flags: SearchedSystem,
  expect: ShrinkTargetFlags['expect'],
  alreadyRead?: Awaited<ReturnType<typeof readPlanOrRun>>,
): Promise<ShrinkTarget> {
  const simulated = await SystemTrials.load(flags);
  const { subject, system } = simulated;
  const read = alreadyRead ?? (await readPlanOrRun(path, subject.registry.catalog));
  const other = read.plan.channels.find(({ protocol }) => protocol !== system.name);
  if (other !== undefined)
    throw new UserError(`the plan has a protocol that ${system.name} does not run`, other.name, 'leave out --system');
  const plan = withUpgrade(read.plan, subject);
  checkUpgradeTarget(plan, subject);
  return {
    ...read,
    plan,
    subject,
    async realSubject() {
      if (flags.binary === undefined && !needsNewBuild(plan))
        return resolveSystem(flags.system, { strict: flags.strict });
      const hint = 'leave it out, and run the printed command with your binaries';
      throw new UserError('--confirm-on cannot build the Go source of --binary or --upgrade-to', undefined, hint);
    },
    violations: violatedProperties(runTrial(plan, { ...simulated.deps, expect }, { isFull: true }).properties),
    options: { maxRegenerated: FEW_REGENERATED },
    violationsBy: (candidate, isFull) => simulated.violationsBy(candidate, isFull, expect),
    commands: (shrunk, planPath) => ({
      replay: runCommand(shrunk, planPath, flags, 'sim'),
      ...(isConfirmable(shrunk) && { 'confirm on real processes': runCommand(shrunk, planPath, flags) }),
    }),
  };
}

function notSimulatedError(name: string, path: string): UserError {
  const isNodes = name === nodes.name;
  return new UserError(
    isNodes
      ? 'a plan that runs a custom program cannot be shrunk, because shrinking takes thousands of runs in the simulator'
      : `${name} does not run in the simulator`,
    path,
    isNodes
      ? 'add --program with a program that the simulator can run: Go, Rust or JavaScript source'
      : 'use --cluster netns or docker',
  );
}

/**
 * Returns the expected failures of the search that stored this plan. A plan can be shrunk without an intact search
 * result.
 */
export async function expectationsBeside(planPath: string): Promise<ShrinkTargetFlags['expect']> {
  const path = join(dirname(planPath), EXPLORE_FILE);
  if (!/\.(plan|shrunk)\.json$/.test(planPath)) return undefined;
  try {
    return (await readExploreFile(path)).space.expect;
  } catch (error) {
    if (error instanceof UserError) return undefined;
    throw error;
  }
}
