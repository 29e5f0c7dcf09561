/** The flags that select what is under test. */
import type { AnySystem } from '../../model/system.ts';
import type { ClusterName } from '../cluster-registry.ts';
import type { UpgradeRequest } from '../options/parse-upgrade.ts';

export interface AttachSwitches {
  readonly allowDataLoss?: boolean | undefined;
  /** Asserts that dual-stack members do not talk to each other over IPv6. */
  readonly ipv4Only?: boolean | undefined;
  readonly allowUnconverged?: boolean | undefined;
  /** Allows faults even if the target looks like production. */
  readonly yes?: boolean | undefined;
  readonly partitionClients?: boolean | undefined;
}

export interface SystemFlags extends AttachSwitches {
  /** An in-process adapter object. Other processes on this host reach it through the path in `--system`. */
  readonly inProcessAdapter?: AnySystem | undefined;
  readonly binary?: string | undefined;
  readonly upgrade?: UpgradeRequest | undefined;
  readonly image?: string | undefined;
  readonly attach?: string | undefined;
  readonly dockerHost?: readonly string[] | undefined;
  readonly context?: string | undefined;
  readonly namespace?: string | undefined;
  readonly strict?: true | undefined;
  /** With `strict`: departed members may still stay listed for the system's own retention time. */
  readonly keepsRetention?: boolean | undefined;
  readonly cluster?: ClusterName | 'auto' | undefined;
}

export interface SubjectFlags extends SystemFlags {
  readonly system?: string | undefined;
  readonly program?: string | undefined;
  readonly protocol?: readonly string[] | undefined;
  /** A plan file or a run directory. If it names a built-in system, `system` may be omitted. */
  readonly plan?: string | undefined;
  readonly upgradeTo?: readonly string[] | undefined;
}

export interface PodFlags {
  readonly image: string;
  /** kubectl context. Defaults to the current one. */
  readonly context?: string | undefined;
}
