/** What real systems need from later extensions. */

import type { NewBuild } from '../../clusters/common/backend.ts';
import { ExtensionPoint } from '../../model/extension-point.ts';
import type { AnySystem } from '../../model/system.ts';
import type { SystemSubject } from '../subjects/subject.ts';
import type { PodFlags, SystemFlags } from '../subjects/subject-flags.ts';

export interface AttachFlags extends SystemFlags {
  /** The flags that select the system. */
  readonly flags: readonly string[];
  readonly host: string | undefined;
}

/** Systems whose members are not hearsay's own processes or containers. `spec` is the value of `--system`. */
export interface Deployments {
  /** Finds the members that `--attach` selects. Rejects with a UserError if there are none. */
  attachedSystem(system: AnySystem, spec: string, selector: string, flags: AttachFlags): Promise<SystemSubject>;
  /** Members run an image in pods that hearsay manages. */
  systemInPods(
    system: AnySystem,
    spec: string,
    flags: readonly string[],
    pods: PodFlags,
    newBuild: NewBuild | undefined,
  ): SystemSubject;
}

export const DEPLOYMENTS = new ExtensionPoint<Deployments>('support for Kubernetes and attached clusters');
