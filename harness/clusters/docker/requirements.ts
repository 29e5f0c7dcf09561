/** Lists the requirements of the `docker` cluster, and whether this machine meets them. */

import { randomBytes } from 'node:crypto';
import type Docker from 'dockerode';
import { findFaketime } from '../../../nemesis/linux/clock.ts';
import { FAULT_KINDS } from '../../../nemesis/registry.ts';
import { UserError } from '../../model/errors.ts';
import type { FaultKind } from '../../model/nemesis.ts';
import type { SubjectKind } from '../capabilities.ts';
import { kernelRequirements } from '../common/kernel-requirements.ts';
import { type EnvironmentVariables, hasProgram, missingRequirements, type Requirement } from '../requirements.ts';
import { currentContextName, DEFAULT_CONTEXT } from './engine/contexts.ts';
import {
  CPU_QUOTA_HINT,
  describeHost,
  engineAt,
  engineHost,
  probeEngine,
  reasonOf,
  supportsCpuQuotas,
} from './engine/engine.ts';
import { probeAccess, SYSTEM_FEATURES, type SystemFeature } from './hosts/namespace-access.ts';
import { ensureImage } from './image/image.ts';

/** Starts a container as a run does, and so leaves the member image on the engine. Throws UserError if DOCKER_HOST is invalid. */
export async function dockerRequirements(
  environment: EnvironmentVariables,
  kind?: SubjectKind,
): Promise<Requirement[]> {
  try {
    return await requirementsAt(engineHost(undefined, environment), environment, kind);
  } catch (error) {
    // An unusable context must not keep the other backends from being checked or chosen.
    const context = currentContextName(environment);
    if (context === DEFAULT_CONTEXT || !(error instanceof UserError)) throw error;
    return [{ name: `a Docker engine in the context ${context}`, found: false, hint: error.message }];
  }
}

async function requirementsAt(
  host: string,
  environment: EnvironmentVariables,
  kind?: SubjectKind,
): Promise<Requirement[]> {
  const engine = engineAt(host, environment);
  const problem = await probeEngine(engine);
  // Local tools matter only if they are copied into the image. Otherwise the image already has them.
  const usesLocalTools = process.platform === 'linux' && !environment.HEARSAY_IMAGE;
  const basics: Requirement[] = [
    {
      name:
        problem === undefined
          ? 'a Docker engine'
          : `a Docker engine at ${describeHost(host, environment)} (${problem})`,
      found: problem === undefined,
      hint: 'install and start Docker (Debian: docker.io), or select another engine with DOCKER_HOST or --docker-host',
    },
    {
      name: 'ip, tc and nft, for the member image',
      found: !usesLocalTools || ['ip', 'tc', 'nft'].every((tool) => hasProgram(environment, tool)),
      hint: 'install iproute2 and nftables',
    },
    {
      name: 'iptables and perl, for the member image',
      found: !usesLocalTools || ['iptables', 'perl'].every((tool) => hasProgram(environment, tool)),
      hint: 'apt-get install iptables perl-base; only network faults that use the packet queue need them',
      optional: true,
    },
    {
      name: 'libfaketime, for the member image',
      found: !usesLocalTools || findFaketime() !== undefined,
      hint: 'install libfaketime; without it, clock faults are injected in-process',
      optional: true,
    },
  ];
  if (problem !== undefined) return basics;
  const probed = missingRequirements(basics).length > 0 ? [] : await probedRequirements(engine, environment, kind);
  return [...basics, await cpuQuotaRequirement(engine), ...probed];
}

async function probedRequirements(
  engine: Docker,
  environment: EnvironmentVariables,
  kind?: SubjectKind,
): Promise<Requirement[]> {
  const name = 'the member image, and a container from it';
  try {
    const image = (await ensureImage(engine, environment.HEARSAY_IMAGE)).name;
    const run = randomBytes(4).toString('hex');
    const access = await probeAccess(engine, { image, run, clocks: undefined, isRemote: false, hasSystem: true });
    const forSystems = Object.entries(SYSTEM_FEATURES).map(([need, feature]): Requirement => {
      const reason = access.lacks[need as SystemFeature];
      const faults = FAULT_KINDS.filter(({ needs }: FaultKind) => needs.includes(need as SystemFeature));
      return {
        name: reason === undefined ? feature.name : `${feature.name} (${reason})`,
        found: reason === undefined,
        hint: feature.hint,
        optional: true,
        brings: kind === 'system' || kind === 'image' ? faults.map(({ type }) => type) : undefined,
      };
    });
    return [
      { name, found: true, hint: 'hearsay builds it' },
      ...kernelRequirements(access.capabilities),
      ...forSystems,
    ];
  } catch (error) {
    return [{ name, found: false, hint: error instanceof UserError ? error.message : reasonOf(error) }];
  }
}

/** Returns the requirement of the `cpu` fault, which relies on the engine's CPU quotas. `brings` lists the faults that it enables. */
async function cpuQuotaRequirement(engine: Docker): Promise<Requirement> {
  return {
    name: 'CPU quotas for containers',
    found: await supportsCpuQuotas(engine).catch(() => false),
    hint: `${CPU_QUOTA_HINT}; without it, --cpu is unavailable and a member may use all CPUs`,
    optional: true,
    brings: ['cpu'],
  };
}
