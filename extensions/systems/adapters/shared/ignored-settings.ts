/** The reasons that adapters share for why a setting has no effect (`ignoredSettings`). */
import type { IgnoredSettings, SettingContext } from '../../../../impl/protocol.ts';

const NOT_RECONFIGURED = 'hearsay does not reconfigure attached members';

/** For settings that only go into the members' command, and that no claim or bound depends on. */
export const unlessStarted = (keys: readonly string[], context?: SettingContext): IgnoredSettings =>
  context?.attached === undefined ? {} : Object.fromEntries(keys.map((key) => [key, NOT_RECONFIGURED]));

/**
 * No bound depends on memberlist's probe timeout. An attached run needs it only if its default is not below the probe
 * interval.
 */
export const unlessProbesAreFast = (intervalMs: number, defaultMs: number, context?: SettingContext): IgnoredSettings =>
  unlessStarted(intervalMs > defaultMs ? ['probeTimeoutMs'] : [], context);

/** For a setting of the clients of one workload. */
export const unlessWorkload = (workload: string, workloads: readonly string[]): string | undefined =>
  workloads.includes(workload) ? undefined : `the run has no ${workload} workload`;

/** For a setting that attached members report themselves. */
export function unlessAsReported(key: string, value: unknown, context?: SettingContext): string | undefined {
  const reported = context?.attached?.[key];
  return reported === undefined || reported === String(value)
    ? undefined
    : `the members run with ${reported}, and ${NOT_RECONFIGURED}`;
}
