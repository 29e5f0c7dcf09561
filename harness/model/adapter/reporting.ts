import type { Declared } from './core.ts';

/** The texts that describe the system in results and messages. */
export interface ReportingCapability<Settings>
  extends Declared<Settings, 'summary' | 'source' | 'caveat' | 'assistance' | 'words'> {
  /** Describes the clients' `isReady` for the output of a deployment. It completes "a member is ready when". */
  readonly readyWhen?: string | undefined;
  /** Explains why a member's view may not list the member itself, and how to fix that. */
  readonly unlistedBecause?: string | undefined;
}
