/** The flags that select what is under test. */

import type { AnySystem } from '../../../domain/model/system.ts';
import type { Environment } from '../../../util/environment.ts';
import type { UpgradeRequest } from '../options/parse-upgrade.ts';
import type { OptionsWith } from '../options/run-options.ts';

export interface SubjectFlags extends OptionsWith<'subject'> {
  /** An in-process adapter object. Other processes on this host reach it through the path in `--system`. */
  readonly inProcessAdapter?: AnySystem | undefined;
  /** Search paths, such as PYTHONPATH, that a real system's members get in place of the inherited ones. */
  readonly variables?: Environment | undefined;
  readonly upgrade?: UpgradeRequest | undefined;
  /** With `strict`: departed members may still stay listed for the system's own retention time. */
  readonly keepsRetention?: boolean | undefined;
}

export type SystemFlags = Omit<SubjectFlags, 'system' | 'program' | 'protocol' | 'plan' | 'upgradeTo'>;

export interface PodFlags {
  readonly image: string;
  /** kubectl context. Defaults to the current one. */
  readonly context?: string | undefined;
}
