/** The driver's commands and responses that no other module of it defines. */

import type { Member } from '../../../domain/model/system.ts';
import type { SettingsReport } from '../../clusters/common/backend.ts';

/** Requests read-only polling of these members' views. */
export interface WatchCommand {
  readonly watch: readonly Member[];
}

/** Requests the settings of members that are already running. */
export interface SettingsCommand {
  readonly settingsOf: readonly Member[];
}

/** Requests the data directories of members that are already running. */
export interface DataDirectoriesCommand {
  readonly dataDirectoriesOf: readonly Member[];
}

export interface DataDirectoriesResponse {
  /** Keyed by member. Members that do not report a directory are omitted. */
  readonly dataDirectories: { readonly [member: string]: string | undefined };
}

export interface SettingsResponse {
  /** One for each member. */
  readonly settings: readonly SettingsReport[];
}

/** The response to `stop`. No report of this boot that matters comes after it. */
export interface StopResponse {
  readonly stopped: string;
}
