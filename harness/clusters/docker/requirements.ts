/** Lists the requirements of the `docker` cluster, and whether this machine meets them. */

import { randomBytes } from 'node:crypto';
import type Docker from 'dockerode';
import type { FaultKind } from '../../../nemesis/contract/nemesis.ts';
import { findFaketime } from '../../../nemesis/linux/clock.ts';
import { FAULT_KINDS } from '../../../nemesis/registry.ts';
import { UserError } from '../../../util/errors.ts';
import type { SubjectKind } from '../capabilities.ts';
import { kernelRequirements } from '../common/kernel-requirements.ts';
import { type EnvironmentVariables, hasProgram, missingRequirements, type Requirement } from '../requirements.ts';
import { currentContextName, DEFAULT_CONTEXT } from './engine/contexts.ts';
import { describeHost, engineAt, engineHost, probeEngine, reasonOf } from './engine/engine.ts';
import { ENGINE_FEATURES, type EngineFeature, featuresAmong } from './hosts/engine-features.ts';
import { probeAccess } from './hosts/namespace-access.ts';
import { ensureImage } from './image/image.ts';

/**
 * Starts a container as a run does, and so leaves the member image on the engine. Throws UserError if DOCKER_HOST is
 * invalid.
 */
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
  return [...basics, ...probed];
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
    const features = Object.keys(ENGINE_FEATURES) as EngineFeature[];
    const access = await probeAccess(engine, { image, run, clocks: undefined, isRemote: false, features });
    const hasSystem = kind === 'system' || kind === 'image';
    const tried = features.map((feature): Requirement => {
      const { name, hint } = ENGINE_FEATURES[feature];
      const reason = access.lacks[feature];
      const faults = FAULT_KINDS.filter(({ needs }: FaultKind) => featuresAmong(needs, hasSystem).includes(feature));
      const brings = faults.map(({ type }) => type);
      return {
        name: reason === undefined ? name : `${name} (${reason})`,
        found: reason === undefined,
        hint,
        optional: true,
        brings,
      };
    });
    return [
      { name, found: true, hint: 'hearsay builds it' },
      ...kernelRequirements(access.capabilities, false),
      ...tried,
    ];
  } catch (error) {
    return [{ name, found: false, hint: error instanceof UserError ? error.message : reasonOf(error) }];
  }
}
