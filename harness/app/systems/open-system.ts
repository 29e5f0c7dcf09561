/**
 * Opens a cluster that runs an unmodified real system. The run's clock starts when all members list each other as
 * alive.
 */

import { groupsOf } from '../../../domain/model/claims/declarations.ts';
import type { OpenCluster } from '../../../domain/model/cluster.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { declarationAt, newVersionPlan, type Upgradable } from '../../../domain/model/plans/upgrade.ts';
import type { Access, AnySystem, Member } from '../../../domain/model/system.ts';
import { sampleMember, samplePreparation } from '../../../domain/model/systems/sample-member.ts';
import { installationOf } from '../../../domain/model/systems/system-capabilities.ts';
import type { Version } from '../../../nemesis/contract/nemesis.ts';
import { isDiscovery } from '../../../nemesis/discovery.ts';
import { localShell, type RunningProgram } from '../../../nemesis/linux/shell.ts';
import { asInjected, operatorStepOf, type PlannedFault, processOf } from '../../../nemesis/registry.ts';
import { StartError, UnavailableError } from '../../../util/errors.ts';
import {
  checkDependencies,
  checkSystemPlan,
  startFailure,
  whereLogsAre,
} from '../../adapters/driver/check-system-plan.ts';
import { dependencyPackagesOf, dependencySettings } from '../../adapters/driver/dependency-launcher.ts';
import { SystemLauncher } from '../../adapters/driver/system-programs.ts';
import { commandOf } from '../../adapters/member-command.ts';
import { type Prepared, prepareClusters, preparedFor } from '../../adapters/prepare-cluster.ts';
import type { Backend, NewBuild, OpenBackend, SystemPackage } from '../../clusters/common/backend.ts';
import { createOpenReal, type RealOptions } from '../../clusters/common/open-real.ts';
import { netnsBackend } from '../../clusters/netns/netns.ts';
import { hasProgram } from '../../clusters/requirements.ts';
import { programPath } from '../../host/program-path.ts';
import type { ClusterFlags } from '../cluster-registry.ts';
import { builtinSystems } from '../subjects/builtin-systems.ts';
import { openAtPace } from './start-pace.ts';

export interface SystemOptions extends Pick<ClusterFlags, 'onPrepared'> {
  /** Whether members run the program from an image. Otherwise it must be installed on this machine. */
  readonly hasImages?: boolean;
  readonly newBuild?: NewBuild | undefined;
  /** Set if the members are already running. With `anyway`, they need not agree before the run. */
  readonly attached?: {
    readonly anyway: boolean;
    readonly access: Access;
    readonly selectionHint?: string | undefined;
  };
}

/**
 * `systemArg` is the value of `--system`. The returned function throws a UserError for a plan that the system does not
 * support.
 */
export function createOpenSystem(
  system: Upgradable<AnySystem>,
  systemArg: string,
  openBackend: OpenBackend = netnsBackend(),
  { hasImages = false, attached, newBuild, onPrepared }: SystemOptions = {},
): OpenCluster {
  const next = system.newVersion;
  const newSpec = newBuild?.systemSpec === systemArg && !newBuild.loadsTwice ? undefined : newBuild?.systemSpec;
  const packageOf = (plan: Plan, prepared: Prepared): SystemPackage => {
    const complete = (sample: Member, version: Version): Member => ({
      ...sample,
      ...samplePreparation(system, sample.address),
      prepared: preparedFor(prepared, version),
    });
    const packageAt = (version: Version, binary?: string): SystemPackage => {
      const [adapter, ownPlan] = [
        declarationAt(system, version),
        version === 'new' && next ? newVersionPlan(plan, next) : plan,
      ];
      const command = (sample: Member) => commandOf(adapter, complete(sample, version));
      const shared = { ...installationOf(adapter), ...(binary && { program: binary }), command };
      const groups = groupsOf(adapter).map(([name, { program, image }]) => {
        const own = {
          ...shared,
          ...ownProgram(program),
          image,
          command: () => command(sampleMember(ownPlan, system.name, name)),
        };
        return [name, own] as const;
      });
      return { ...shared, ...(groups.length > 0 && { groups: new Map(groups) }) };
    };
    const sample = complete(sampleMember(plan, system.name), 'new');
    return {
      ...packageAt('old'),
      upgrade: newBuild && {
        system: packageAt('new', newBuild.program),
        image: newBuild.image,
        plan: next === undefined ? plan : newVersionPlan(plan, next),
      },
      dependencies:
        attached === undefined
          ? dependencyPackagesOf(system, { ...sample, settings: dependencySettings(plan, system) })
          : [],
    };
  };
  const openWith = (systemPackage: SystemPackage, prepared: Prepared) => (pace: RealOptions) =>
    createOpenReal(openBackend, {
      ...pace,
      system: systemPackage,
      async createLauncher(backend, { plan, directory }) {
        checkInjectable(asInjected(plan.faults), backend);
        const driver = (await backend.startDriver?.(systemArg, newSpec)) ?? startLocalDriver(systemArg);
        const stateDirectory = backend.stateDirectory ?? directory;
        const launcher = new SystemLauncher({
          plan,
          system,
          isBuiltIn: builtinSystems().has(system.name),
          backend,
          directory: stateDirectory,
          driver,
          newBuild,
          prepared,
          access: attached?.access,
        });
        await launcher.serveNames();
        return launcher;
      },
    });
  return async (options) => {
    checkSystemPlan(options.plan, system);
    for (const { program, install } of hasImages || attached !== undefined
      ? []
      : [system, next ?? system].flatMap(programsOf)) {
      if (!hasProgram(process.env, program))
        throw new UnavailableError(`the program ${program} is not installed`, undefined, install);
    }
    if (attached === undefined) checkDependencies(options.plan, system, hasImages);
    const prepared =
      attached === undefined ? await prepareClusters(system, options.plan, newSpec ? next : undefined) : {};
    onPrepared?.(prepared.own);
    try {
      const open = openWith(packageOf(options.plan, prepared), prepared);
      return await openAtPace(system, options, open, attached !== undefined);
    } catch (error) {
      if (!(error instanceof StartError)) throw error;
      if (attached !== undefined) {
        const advice = attached.anyway
          ? 'every member must respond'
          : 'fix the cluster first, or add --allow-unconverged';
        const hint = [attached.selectionHint ?? [], advice].flat().join('; otherwise ');
        const what = `the members' views differ before the run: ${error.message}`;
        throw new UnavailableError(what, undefined, hint + whereLogsAre(error));
      }
      throw startFailure(system, error.message, error);
    }
  };
}

const ownProgram = (program: string | undefined) =>
  program === undefined
    ? {}
    : { program, programs: [program], install: `install ${program || 'its program'}, or use --image` };

const programsOf = (system: AnySystem): Pick<AnySystem, 'program' | 'install'>[] =>
  (system.groups ? Object.values(system.groups) : [{ program: undefined }]).map(({ program }) => ({
    ...installationOf(system),
    ...ownProgram(program),
  }));

/** Starts a local driver. It counts no traffic, because that would modify this machine's network. */
const startLocalDriver = (systemArg: string): RunningProgram =>
  localShell().start([process.execPath, programPath('driver.js'), systemArg, 'remote']);

/** Throws UnavailableError for a fault that the backend declares, but cannot inject on this machine. */
function checkInjectable(faults: readonly PlannedFault[], backend: Backend): void {
  const isInjectable = (fault: PlannedFault): boolean =>
    processOf(fault) !== undefined ||
    operatorStepOf(fault) !== undefined ||
    (isDiscovery(fault) && backend.nameServer !== undefined) ||
    backend.faults?.handles(fault) === true;
  const unsupported = faults.find((fault) => !isInjectable(fault));
  if (unsupported === undefined) return;
  const what = `--cluster ${backend.kind} cannot inject this fault into a real system`;
  throw new UnavailableError(what, `--${unsupported.type}`, 'remove it, or use another --cluster');
}
