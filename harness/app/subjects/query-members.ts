/** Queries the configuration of members that are already running. Anything unreadable is omitted. */
import type { WatchedCluster } from '../../clusters/common/backend.ts';
import type { Access, AnySystem } from '../../model/system.ts';
import type { SettingOverride } from '../../plan/plan-request.ts';
import type {
  DataDirectoriesCommand,
  DataDirectoriesResponse,
  SettingsCommand,
  SettingsResponse,
} from '../../subjects/systems/driver/driver.ts';
import { onReport } from '../../subjects/systems/driver/driver-lines.ts';
import { toAdapterMember } from '../../subjects/systems/driver/watch-members.ts';

const RESPONSE_TIMEOUT_MS = 5000;

/**
 * Sends a command to the driver process, which runs the adapter. `key` identifies its response among late responses to earlier commands.
 * Resolves to undefined on timeout.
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
    timer = setTimeout(resolve, timeoutMs, undefined);
  });
  driver.write(JSON.stringify(command));
  return response.finally(() => clearTimeout(timer));
}

/** Returns the settings of the first member that reports any. Unreported settings are assumed to have the system's defaults. */
export async function querySettings(
  system: AnySystem,
  watched: WatchedCluster,
  access: Access,
): Promise<SettingOverride[]> {
  if (system.readSettings === undefined) return [];
  for (const { name } of watched.members) {
    const command: SettingsCommand = { settingsOf: toAdapterMember(watched, name, {}, access) };
    const { settings = {} } = (await query<SettingsResponse>(watched, command, 'settings', RESPONSE_TIMEOUT_MS)) ?? {};
    const read = Object.entries(settings).map(([key, value]) => ({ protocol: system.name, key, text: String(value) }));
    if (read.length > 0) return read;
  }
  return [];
}

/** Returns each member's data directory, by member name. */
export async function queryDataDirectories(watched: WatchedCluster, access: Access) {
  const command: DataDirectoriesCommand = {
    dataDirectoriesOf: watched.members.map(({ name }) => toAdapterMember(watched, name, {}, access)),
  };
  const response = await query<DataDirectoriesResponse>(watched, command, 'dataDirectories', 3 * RESPONSE_TIMEOUT_MS);
  return response?.dataDirectories ?? {};
}
