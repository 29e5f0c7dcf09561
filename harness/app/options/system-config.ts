/**
 * `--config`: runs a real system with its native configuration file. The settings read from the file become part of the
 * plan.
 */

import type { Plan, PlannedConfig } from '../../../domain/model/plan.ts';
import type { ConfigTaken } from '../../../domain/model/system.ts';
import { keysByReason } from '../../../domain/model/systems/omitted-keys.ts';
import type { Data, Setting } from '../../../impl/protocol.ts';
import { PLAN_LIMITS } from '../../../nemesis/contract/plan-limits.ts';
import { UserError } from '../../../util/errors.ts';
import type { PlanCatalog } from '../../plan/check-plan.ts';
import { parseSetting } from '../../plan/check-settings.ts';
import { withDeadline } from '../../plan/make-plan.ts';
import type { SettingOverride } from '../../plan/plan-request.ts';
import type { Subject } from '../subjects/subject.ts';

/** What a configuration file contributes to a plan. */
export interface SystemConfig {
  /** The adapter's settings found in the file, in the form of `--set` overrides. */
  readonly overrides: readonly SettingOverride[];
  readonly planned: PlannedConfig;
  /** One line on which settings were used and which were omitted. */
  readonly summary: string;
}

/** Reads `--config`, if it is given, for the version that the members start with. Rejects with a UserError. */
export async function loadSystemConfig(path: string | undefined, subject: Subject): Promise<SystemConfig | undefined> {
  if (path === undefined) return undefined;
  // A plan can be made without the program. A run reports why that is unavailable.
  const version = subject.config && (await subject.identity.version().catch(() => undefined));
  return readSystemConfig(path, subject, version);
}

/** Reads the configuration at `path` through the system's adapter. Throws a UserError. */
export function readSystemConfig(path: string, subject: Subject, version?: string): SystemConfig {
  const { only: system, config } = subject;
  if (system === undefined) throw new UserError('--config needs --system', path, 'add --system redis, or leave it out');
  if (config === undefined && 'readConfig' in system) {
    const hint = 'leave the flag out: settings are read from the members';
    throw new UserError(`${system.name} is already running with its own settings`, `--config ${path}`, hint);
  }
  if (config === undefined) {
    const hint = `change its settings with --set; hearsay list ${system.name} shows them`;
    throw new UserError(`${system.name} takes no configuration file`, path, hint);
  }
  const { label, ...parsed } = config.read(path, version);
  const file = label.slice(0, PLAN_LIMITS.configName);
  const { settings } = parsed;
  const values: Record<string, Data> = {};
  for (const [key, value] of Object.entries(settings)) {
    const setting = (system.settings as Readonly<Record<string, Setting<unknown>>>)[key];
    // Unknown keys pass through; makePlan rejects them.
    values[key] = setting === undefined ? value : (parseSetting(setting, String(value), `${file}: ${key}`) as Data);
  }
  const overrides = Object.entries(values).map(([key, value]) => ({ protocol: system.name, key, text: String(value) }));
  return {
    overrides,
    planned: { file, settings: values, lines: parsed.lines, left: parsed.left },
    summary: summarizeConfig(file, parsed),
  };
}

/**
 * Returns e.g. `redis.conf: settings applied; set by hearsay: port, bind, dir`. `left` maps each omitted key to the
 * reason.
 */
function summarizeConfig(file: string, { settings, lines, left }: Required<ConfigTaken>): string {
  const clauses = keysByReason({ left }).map(([reason, keys]) => `${reason}: ${keys.join(', ')}`);
  const isEmpty = lines.length + Object.keys(settings).length === 0;
  return [`${file}: ${isEmpty ? 'no ' : ''}settings applied`, ...clauses].join('; ');
}

/** Adds the configuration to a plan. Its lines may lengthen the time bounds, and with them the deadline. */
export function withConfig(plan: Plan, { planned }: SystemConfig, { protocols }: PlanCatalog): Plan {
  const channels = plan.channels.map((channel) => ({ ...channel, config: planned }));
  return withDeadline({ ...plan, channels }, protocols);
}
