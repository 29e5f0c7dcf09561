/** The subject for a real system: members run its actual binary, started through an adapter. */

import { delimiter, dirname, resolve } from 'node:path';
import { execa } from 'execa';
import { type FallbackClaim, MAX_RETENTION_MS, retentionOf } from '../../../domain/model/claims/channel-claims.ts';
import { groupsOf } from '../../../domain/model/claims/declarations.ts';
import { outOfScope } from '../../../domain/model/support/out-of-scope.ts';
import type { AnySystem } from '../../../domain/model/system.ts';
import {
  type Installation,
  installationOf,
  needsPreparation,
} from '../../../domain/model/systems/system-capabilities.ts';
import type { Claim } from '../../../impl/protocol.ts';
import { UPGRADE_ARROW, versionOf, withImage } from '../../../reports/system-version.ts';
import { type Environment, environmentFor } from '../../../util/environment.ts';
import { UserError } from '../../../util/errors.ts';
import { mask } from '../../../util/mask.ts';
import { sharePending } from '../../../util/share-pending.ts';
import { withOverrides } from '../../adapters/flat-adapter.ts';
import { runsKind } from '../../clusters/capabilities.ts';
import type { NewBuild } from '../../clusters/common/backend.ts';
import { pinnedImages } from '../../clusters/docker/image/image-ids.ts';
import { findBuild } from '../../clusters/requirements.ts';
import { sizeOfGroups } from '../../plan/plan-groups.ts';
import { clusterOf, clustersFor, SYSTEMS_CLUSTER } from '../cluster-registry.ts';
import { DEPLOYMENTS, GO_SERVICES } from '../extension-points.ts';
import { builtinProtocols } from '../protocol-registry.ts';
import { createRegistry } from '../registry.ts';
import { addProjectSecrets } from '../secrets/project-secrets.ts';
import { builtinSystems } from '../subjects/builtin-systems.ts';
import {
  adapterInputs,
  binaryInputs,
  commandInputs,
  containerInputs,
  dependencyInputs,
  groupInputs,
  unidentified,
} from '../subjects/identity/build-inputs.ts';
import { resolveNewBuild } from '../subjects/new-build.ts';
import { settingsText } from '../subjects/settings-text.ts';
import type { ImageLocation, SystemSubject } from '../subjects/subject.ts';
import type { SystemFlags } from '../subjects/subject-flags.ts';
import { nativeConfigOf } from './config/native-config.ts';
import { loadSystem } from './load-system.ts';

const ADAPTER_FILE_HINT = "pass the adapter's file: system: new URL('./my-system.mjs', import.meta.url)";

/** Resolves the real system that `name`, the `--system` argument, refers to. Rejects with a UserError. */
export async function resolveSystem(name: string, options: SystemFlags = {}): Promise<SystemSubject> {
  const { inProcessAdapter, binary, image, attach, partitionClients, dockerHost, context, strict, cluster } = options;
  const remoteFlag = Object.entries({ image, attach }).find(([, value]) => value !== undefined);
  const refusal = /\.ya?ml$/i.test(remoteFlag?.[1] ?? '') && outOfScope(remoteFlag?.[1] ?? '');
  if (refusal) throw refusal;
  if (inProcessAdapter !== undefined && remoteFlag !== undefined) {
    const what = `an adapter given as an object cannot be used with ${remoteFlag[0]}`;
    throw new UserError(what, remoteFlag[1], ADAPTER_FILE_HINT);
  }
  await addProjectSecrets(...(builtinSystems().has(name) ? [] : [dirname(name)]));
  let adapter = inProcessAdapter ?? (await loadSystem(name));
  // Make an adapter's path absolute, since the run's processes may have other working directories.
  const systemSpec = builtinSystems().has(name) ? name : resolve(name);
  const flags = ['--system', systemSpec];
  if (strict === true) {
    const isOptedOut = adapter.claims.some(({ property, strength }) => property === 'ghosts' && strength === 'none');
    const checksGhosts = adapter.role === 'membership' && !isOptedOut;
    adapter = withOverrides(adapter, {
      claims: adapter.claims.map(withoutFaultModel),
      ...(checksGhosts && options.keepsRetention !== true && { retentionMs: strictRetention(adapter) }),
    });
    flags.push('--strict');
  }
  if (cluster === 'sim' && remoteFlag === undefined && partitionClients !== true) {
    if (inProcessAdapter !== undefined)
      throw new UserError('an adapter given as an object cannot run in the simulator', undefined, ADAPTER_FILE_HINT);
    const otherBuilds = { binary, upgradeTo: options.upgrade?.build };
    const real = managedSystem(adapter, systemSpec, flags);
    // It is refused later, together with the obstacles of its plan.
    return real.simulation.whyNot !== undefined ? real : GO_SERVICES.one.simulate(real, systemSpec, otherBuilds);
  }
  if (image !== undefined && attach === undefined) adapter = withOverrides(adapter, { ...adapter.inImage });
  if (binary !== undefined) {
    // With an image, the binary is a name or path inside the image, so it is not resolved here.
    const program = image === undefined ? findBinary(binary) : binary;
    adapter = withOverrides(adapter, { program });
    flags.push('--binary', program);
  }
  if (options.variables !== undefined) adapter = withVariables(adapter, options.variables);
  if (attach !== undefined) {
    if (binary !== undefined)
      throw new UserError('--binary cannot be combined with --attach', binary, 'leave one of them out');
    if (adapter.groups !== undefined)
      throw new UserError(
        '--attach cannot tell the groups of running members',
        attach,
        'let hearsay start them, or use an adapter without groups',
      );
    const { attachedSystem } = await DEPLOYMENTS.loadOne();
    return attachedSystem(adapter, systemSpec, attach, { ...options, flags, host: dockerHost?.[0] });
  }
  if (partitionClients === true)
    throw new UserError('--partition-clients needs --attach', undefined, 'add --attach PROJECT');
  const given = options.upgrade?.build;
  const newBuild = given === undefined ? undefined : resolveNewBuild(given, adapter.program, image);
  if (newBuild !== undefined) flags.push('--upgrade-to', newBuild.program ?? newBuild.image ?? '');
  if (image === undefined) {
    const subject = managedSystem(adapter, systemSpec, flags, undefined, newBuild);
    if (inProcessAdapter !== undefined) return inProcess(subject);
    return cluster === 'docker' ? { ...subject, defaults: { ...subject.defaults, cluster } } : subject;
  }
  flags.push('--image', image);
  const [apart] = groupsOf(adapter).find(([, group]) => (group.image ?? group.program) !== undefined) ?? [];
  if (cluster === 'kubernetes' && apart !== undefined)
    throw new UserError('on Kubernetes, a group cannot have its own image or program', apart, 'use --cluster docker');
  if (cluster === 'kubernetes')
    return (await DEPLOYMENTS.loadOne()).systemInPods(adapter, systemSpec, flags, { image, context }, newBuild);
  return managedSystem(adapter, systemSpec, flags, { image, host: dockerHost?.[0], idOf: pinnedImages() }, newBuild);
}

/** Resolves `--binary`. */
function findBinary(binary: string): string {
  const program = findBuild(binary);
  if (program !== undefined) return program;
  throw new UserError('--binary is not an executable', binary, 'pass an executable file, or a program on the PATH');
}

/** Only its own process can run an in-process adapter, and only on this host. */
const inProcess = (subject: SystemSubject): SystemSubject => ({
  ...subject,
  clusters: [SYSTEMS_CLUSTER],
  identity: { ...subject.identity, inputs: () => [unidentified('adapter', 'object')] },
  repeat: (plan) => `run({ system: yourAdapter, plan: '${plan}' })`,
});

const DEFAULT_MEMBERS = 6;

export const imagesOf = (image: string, newBuild: NewBuild | undefined): string[] =>
  [image, newBuild?.image ?? []].flat();

export function managedSystem(
  system: AnySystem,
  systemSpec: string,
  flags: readonly string[],
  location?: ImageLocation,
  newBuild?: NewBuild,
): SystemSubject {
  const image = location?.image;
  const defaultCluster = image === undefined ? SYSTEMS_CLUSTER : 'docker';
  const registry = createRegistry(system);
  let cachedVersion: Promise<string | undefined> | undefined;
  const version = (): Promise<string | undefined> => {
    cachedVersion ??= versionsOf(installationOf(system), location, newBuild);
    return cachedVersion;
  };
  const kind = image === undefined ? 'system' : 'image';
  const subject: SystemSubject = {
    kind,
    only: system,
    origin: { spec: systemSpec, location },
    choices: registry.catalog,
    registry,
    clusters: clustersFor(kind, defaultCluster),
    simulation: {
      isSimulated: false,
      whyNot: whyNotSimulated(system, systemSpec),
      counterpart: image === undefined ? () => GO_SERVICES.one.simulate(subject, systemSpec) : undefined,
    },
    flags,
    config: nativeConfigOf(system),
    identity: {
      version,
      inputs: (plan) => [
        ...(location === undefined
          ? [...commandInputs(system, plan), ...binaryInputs(installationOf(system), newBuild)]
          : [
              ...imagesOf(location.image, newBuild).map((name) => ({ type: 'image' as const, name, ...location })),
              ...containerInputs(system, plan),
            ]),
        ...groupInputs(system, location),
        ...dependencyInputs(system, plan),
        ...adapterInputs(systemSpec),
      ],
    },
    describe: async (plan) => settingsText(plan, system, await version()),
    defaults: {
      nodes: system.usualMembers ?? sizeOfGroups(system) ?? DEFAULT_MEMBERS,
      timeMs: system.usualTimeMs,
      // Test a real system with its default settings, as it is deployed.
      profile: 'default',
      cluster: defaultCluster,
    },
    startMs: system.startMs,
    async open(cluster, flags) {
      const { createOpenSystem } = await import('./open-system.ts');
      const { loadBackend } = clusterOf(cluster);
      if (loadBackend === undefined) throw new RangeError(`no real system runs on ${cluster}`);
      // Its keys and its dependencies end with the run.
      const reusable = needsPreparation(system) || newBuild?.systemSpec ? undefined : flags.reusable;
      const backend = await loadBackend({ ...flags, reusable, image, idOf: location?.idOf });
      return createOpenSystem(system, systemSpec, backend, {
        hasImages: runsKind(cluster, 'image'),
        newBuild,
        onPrepared: flags.onPrepared,
      });
    },
  };
  return subject;
}

const VERSION_TIMEOUT_MS = 5000;
const MAX_VERSION_LENGTH = 80;

/** Queries the version that members start with and, in an upgrade, the one that they move to. */
async function versionsOf(system: Installation, location: ImageLocation | undefined, newBuild: NewBuild | undefined) {
  const old = await (location === undefined ? localVersion(system) : imageVersion(system, location));
  if (newBuild === undefined) return old;
  const { program = system.program, image = '' } = newBuild;
  if (location !== undefined) return [old, await imageVersion(system, { ...location, image })].join(UPGRADE_ARROW);
  const next = await localVersion({ ...system, program });
  return describeVersions(old, next) ?? [old ?? system.program, program].join(UPGRADE_ARROW);
}

/** Joins the shortest names that tell two versions apart. Returns undefined if none do. */
export function describeVersions(old: string | undefined, next: string | undefined): string | undefined {
  const names = [
    [versionOf(old), versionOf(next)],
    [old, next],
  ].find(([a, b]) => a && b && a !== b);
  return names?.join(UPGRADE_ARROW);
}

/** Queries the version of the locally installed program. An image that hearsay builds contains the same program. */
async function localVersion({ name, program, versionFlag }: Installation): Promise<string | undefined> {
  if (versionFlag === undefined) return undefined;
  return versionIn(await outputOf(program, versionFlag), name);
}

const outputOf = sharePending(async (program: string, flag: string): Promise<string> => {
  const options = { stdin: 'ignore', reject: false, timeout: VERSION_TIMEOUT_MS, ...environmentFor('member') } as const;
  return (await execa(program, [flag], options)).stdout ?? '';
});

/**
 * Queries the version of the program in an image. Errors are ignored: a missing program is reported when the run
 * starts.
 */
async function imageVersion(system: Installation, { image, host, idOf }: ImageLocation): Promise<string> {
  const { readImageVersion } = await import('../../clusters/docker/image/system-version.ts');
  const text = await idOf({ name: image, host })
    .then((id = image) => readImageVersion(system, id, host))
    .catch(() => '');
  return withImage(versionIn(text, system.name) ?? system.name, image);
}

/**
 * Returns the first line of a program's version output, without control characters and truncated, since it is
 * untrusted.
 */
function versionIn(text: string, name: string): string | undefined {
  const [firstLine = ''] = text.split('\n');
  const printable = firstLine.replace(/\p{Cc}/gu, '');
  const version = mask(printable).trim().slice(0, MAX_VERSION_LENGTH);
  if (version === '') return undefined;
  return version.toLowerCase().includes(name) ? version : `${name} ${version}`;
}

/** The adapter's own search paths come first. */
function withVariables(system: AnySystem, variables: Environment): AnySystem {
  return withOverrides(system, {
    command(member) {
      const command = system.command(member);
      const environment = { ...command.environment };
      for (const [name, value] of Object.entries(variables)) {
        const inherited = process.env[name]?.split(delimiter) ?? [];
        const own = environment[name]?.split(delimiter).filter((path) => !inherited.includes(path)) ?? [];
        environment[name] = [...own, value].join(delimiter);
      }
      return { ...command, environment };
    },
  });
}

/**
 * Returns the system's retention time, but 0 where a run cannot wait for it: such entries must be gone once views have
 * converged.
 */
function strictRetention(system: AnySystem): NonNullable<AnySystem['retentionMs']> {
  return (...args) => {
    const retentionMs = retentionOf(system, ...args);
    return retentionMs > MAX_RETENTION_MS ? 0 : retentionMs;
  };
}

/** Removes a claim's fault model (`beyond`) and exceptions, so that it is checked unconditionally. */
function withoutFaultModel({ beyond: _, except: __, exemptions: ___, ...claim }: Claim<unknown>): FallbackClaim {
  return { ...claim, isStrict: true };
}

/** Says why the simulator cannot run a system, and what it could run instead. Returns undefined if it can. */
function whyNotSimulated(system: AnySystem, spec: string): string | undefined {
  const { name, go, prepareCluster } = system;
  if (needsPreparation(system))
    return `the simulator cannot run ${name}, because its adapter has ${prepareCluster ? 'prepareCluster' : 'dependsOn'}`;
  if (groupsOf(system).some(([, group]) => group.program !== undefined))
    return `the simulator cannot run ${name}, because one of its groups has its own program`;
  if (go !== undefined) return undefined;
  const what = `${name} has no Go source for the simulator`;
  if (!builtinSystems().has(spec))
    return `${what} until you add go: './DIRECTORY' or go: 'IMPORT/PATH@VERSION' to its adapter`;
  const library = `${name}-library`;
  return builtinProtocols().byName.has(library)
    ? `${what}, which runs its library with --protocol ${library} in place of --system`
    : what;
}
