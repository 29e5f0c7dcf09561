import type { Declared } from './core.ts';
import type { Member } from './member.ts';

/** The texts that describe the system in results and messages. */
export interface ReportingCapability<Settings>
  extends Declared<Settings, 'summary' | 'source' | 'caveat' | 'assistance' | 'words'> {
  /** Describes the clients' `isReady` for the output of a deployment. It completes "a member is ready when". */
  readonly readyWhen?: string | undefined;
  /**
   * Returns texts by title, such as a status page or metrics, for the report of a failed run. It is called after the
   * last observation, and has 5 s.
   */
  diagnostics?(member: Member<Settings>): Promise<{ readonly [title: string]: string }>;
  /** Explains why a member's view may not list the member itself, and how to fix that. */
  readonly unlistedBecause?: string | undefined;
}
