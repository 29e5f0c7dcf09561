/**
 * `--cluster kubernetes`: members run in pods that hearsay manages. All runs of a command use the cluster resolved for
 * the first.
 */

import type { AnySystem } from '../../../domain/model/system.ts';
import type { ProtocolSet } from '../../../harness/app/protocol-registry.ts';
import { adapterInputs, containerInputs, pulledImage } from '../../../harness/app/subjects/identity/build-inputs.ts';
import { protocolSubject } from '../../../harness/app/subjects/protocols.ts';
import { settingsText } from '../../../harness/app/subjects/settings-text.ts';
import type { Subject, SystemSubject } from '../../../harness/app/subjects/subject.ts';
import type { PodFlags } from '../../../harness/app/subjects/subject-flags.ts';
import { createOpenSystem } from '../../../harness/app/systems/open-system.ts';
import { imagesOf, managedSystem } from '../../../harness/app/systems/real-system.ts';
import type { NewBuild } from '../../../harness/clusters/common/backend.ts';
import { createOpenProtocols } from '../../../harness/subjects/protocols/open-protocols.ts';
import { UPGRADE_ARROW, withImage } from '../../../reports/system-version.ts';
import type { Kubectl } from '../kubernetes/kubectl.ts';
import { HEARSAY_NAMESPACE } from '../kubernetes/managed-pod.ts';
import { kubernetesSystemBackend } from '../kubernetes/systems-backend.ts';
import { describeTarget, resolveKubectl } from '../kubernetes/target.ts';
import { requireHearsayImage } from './attach-target.ts';

async function resolve(context: string | undefined): Promise<Kubectl> {
  return resolveKubectl({ context, namespace: HEARSAY_NAMESPACE });
}

/** Returns lazy access to the Kubernetes cluster, so that a plan can be built without one. */
export function managedPods(context: string | undefined) {
  let resolved: Promise<Kubectl> | undefined;
  const kubectl = (): Promise<Kubectl> => (resolved ??= resolve(context));
  return {
    kubectl,
    flags: context === undefined ? [] : ['--context', context],
    async describe(): Promise<string> {
      return `in pods started by hearsay (${describeTarget((await kubectl()).target)})`;
    },
  };
}

/** Returns a subject that runs protocols in Kubernetes pods. `image` must have Node at `NODE_PATH`. */
export function protocolsInPods({ image, context }: PodFlags, protocols: ProtocolSet): Subject {
  const subject = protocolSubject(protocols);
  const pods = managedPods(context);
  return {
    ...subject,
    followsPlan: false,
    clusters: ['kubernetes'],
    defaults: { ...subject.defaults, cluster: 'kubernetes' },
    flags: ['--image', image, ...pods.flags],
    describe: pods.describe,
    identity: { ...subject.identity, inputs: (plan) => [...subject.identity.inputs(plan), pulledImage(image)] },
    async open() {
      const { kubernetesProtocolBackend } = await import(
        '../../../extensions/deployments/kubernetes/protocols-backend.ts'
      );
      return createOpenProtocols(kubernetesProtocolBackend(await pods.kubectl(), image, protocols.sources.files));
    },
  };
}

/** Returns a subject whose members run `image` in pods that hearsay manages. */
export function systemInPods(
  system: AnySystem,
  systemSpec: string,
  flags: readonly string[],
  podFlags: PodFlags,
  newBuild: NewBuild | undefined,
): SystemSubject {
  const { image, context } = podFlags;
  const pods = managedPods(context);
  const subject = managedSystem(system, systemSpec, [...flags, ...pods.flags]);
  const version = imagesOf(image, newBuild)
    .map((name) => withImage(system.name, name))
    .join(UPGRADE_ARROW);
  return {
    ...subject,
    kind: 'image',
    clusters: ['kubernetes'],
    simulation: { ...subject.simulation, counterpart: undefined },
    identity: {
      version: async () => version,
      inputs: (plan) => [
        ...imagesOf(image, newBuild).map(pulledImage),
        ...containerInputs(system, plan),
        ...adapterInputs(systemSpec),
      ],
    },
    describe: async (plan) => `${settingsText(plan, system, version)}; ${await pods.describe()}`,
    defaults: { ...subject.defaults, cluster: 'kubernetes' },
    async open() {
      const backend = kubernetesSystemBackend(await pods.kubectl(), { image, hearsayImage: requireHearsayImage() });
      return createOpenSystem(system, systemSpec, backend, { hasImages: true, newBuild });
    },
  };
}
