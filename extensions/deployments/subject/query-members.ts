/** Queries the configuration of members that are already running. */

import type { Access } from '../../../domain/model/system.ts';
import type { SystemWith } from '../../../domain/model/systems/system-capabilities.ts';
import { toAdapterMember } from '../../../harness/adapters/adapter-member.ts';
import type {
  DataDirectoriesCommand,
  DataDirectoriesResponse,
  SettingsCommand,
  SettingsResponse,
} from '../../../harness/adapters/driver/driver-commands.ts';
import { onReport } from '../../../harness/adapters/driver/driver-lines.ts';
import { ReportedSettings } from '../../../harness/app/options/attached-settings.ts';
import type { WatchedCluster } from '../../../harness/clusters/common/backend.ts';
import { type AnyDeclaration, settingsOf } from '../../../impl/protocol.ts';
import type { AttachedMember } from '../attached/find-members.ts';

const DIRECTORIES_TIMEOUT_MS = 15_000;
/** The driver has a shorter timeout of its own, but on a busy host it may take long to start. */
const SETTINGS_TIMEOUT_MS = 120_000;

/**
 * Sends a command to the driver process, which runs the adapter. `key` identifies its response among late responses to
 * earlier commands. Resolves to undefined on timeout, or if the driver exits.
 */
async function query<Response extends object>(
  { driver }: WatchedCluster,
  command: object,
  key: keyof Response,
  timeoutMs: number,
) {
  let timer: NodeJS.Timeout | undefined;
  const response = new Promise<Response | undefined>((resolve) => {
    onReport(driver, (report: Response) => key in report && resolve(report));
    void driver.ended.then(() => resolve(undefined));
    timer = setTimeout(resolve, timeoutMs, undefined);
  });
  driver.write(JSON.stringify(command));
  return response.finally(() => clearTimeout(timer));
}

/** Asks every member for its settings. `found` has those of their command lines. */
export async function querySettings(
  system: AnyDeclaration & SystemWith<'attachment'>,
  watched: WatchedCluster,
  access: Access,
  found: readonly Pick<AttachedMember, 'name' | 'settings'>[] = [],
): Promise<ReportedSettings> {
  const defaults = settingsOf(system.settings, 'default');
  const command: SettingsCommand = {
    settingsOf: watched.members.map(({ name }) => toAdapterMember(watched, name, defaults, access)),
  };
  const response = await query<SettingsResponse>(watched, command, 'settings', SETTINGS_TIMEOUT_MS);
  const reports = watched.members.map(({ name }, index) => {
    const { settings, problem } = response?.settings[index] ?? { settings: {}, problem: 'no response' };
    return { settings: { ...found.find((member) => member.name === name)?.settings, ...settings }, problem };
  });
  return new ReportedSettings(system, reports);
}

/** Returns each member's data directory, by member name. */
export async function queryDataDirectories(watched: WatchedCluster, access: Access) {
  const command: DataDirectoriesCommand = {
    dataDirectoriesOf: watched.members.map(({ name }) => toAdapterMember(watched, name, {}, access)),
  };
  const response = await query<DataDirectoriesResponse>(watched, command, 'dataDirectories', DIRECTORIES_TIMEOUT_MS);
  return response?.dataDirectories ?? {};
}
