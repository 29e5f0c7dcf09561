/** Reconnects members that were replaced and may therefore have lost each other's addresses. */
import type { Member } from '../../../domain/model/system.ts';
import type { SystemWith } from '../../../domain/model/systems/system-capabilities.ts';

/** Asks the driver to reconnect these members, at their current addresses. It responds when done. */
export interface RejoinCommand {
  readonly rejoin: readonly Member[];
}

export interface RejoinResponse {
  readonly rejoined: true;
  /** The error message, if the rejoin failed. */
  readonly failure?: string | undefined;
}

/** Runs the adapter's rejoin hook (`reunite`). Never rejects: resolves to the error message on failure. */
export async function rejoinMembers(
  system: SystemWith<'formation'>,
  members: readonly Member[],
): Promise<string | undefined> {
  try {
    const actions = await system.reunite?.(members);
    if (actions !== undefined)
      console.log(`replaced members rejoined after hearsay sent ${actions}, and serve clients`);
    return undefined;
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}
