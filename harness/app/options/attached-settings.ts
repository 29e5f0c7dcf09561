/** Decides the settings of a plan for members that are already running, from what they report and from `--set`. */

import type { AttachedSettings, Plan, PlannedChannel } from '../../../domain/model/plan.ts';
import type { SystemWith } from '../../../domain/model/systems/system-capabilities.ts';
import type { AnyDeclaration, Data } from '../../../impl/protocol.ts';
import { attempt } from '../../../util/attempt.ts';
import { UserError } from '../../../util/errors.ts';
import type { SettingsReport } from '../../clusters/common/backend.ts';
import { parseSetting } from '../../plan/check-settings.ts';
import { withDeadline } from '../../plan/make-plan.ts';
import type { SettingOverride } from '../../plan/plan-request.ts';

export class ReportedSettings {
  readonly #system: AnyDeclaration & SystemWith<'attachment'>;
  /** The distinct values of each setting and directive, the largest number first. */
  readonly #values = new Map<string, readonly Data[]>();
  readonly #unread: Record<string, AttachedSettings['unread'][string]> = {};

  /** `reports` has one entry for each member. Those that report a setting stand for those that do not. */
  constructor(system: AnyDeclaration & SystemWith<'attachment'>, reports: readonly SettingsReport[]) {
    this.#system = system;
    const { problem = 'not reported by the members' } = reports.find((report) => report.problem !== undefined) ?? {};
    for (const key of Object.keys({ ...system.settings, ...system.directives })) {
      const texts = [...new Set(reports.flatMap(({ settings }) => settings[key] ?? []).map(String))];
      const values = texts.flatMap((text) => this.#parse(key, text) ?? []).sort((a, b) => Number(b) - Number(a) || 0);
      if (values.length > 0) this.#values.set(key, values);
      if (values.length < texts.length) this.#unread[key] = { reason: `${key} is out of range` };
      else if (values.length > 1)
        this.#unread[key] = { reason: `members differ in ${key}: ${values.join(', ')}`, values };
      else if (values.length === 0 && !system.clientSettings?.includes(key)) this.#unread[key] = { reason: problem };
    }
  }

  /** The values on which the members agree, as text. */
  get agreed(): { readonly [key: string]: string } {
    const agreed = this.#merge([]).filter(({ key }) => !(key in this.#unread));
    return Object.fromEntries(agreed.map(({ key, text }) => [key, text]));
  }

  /** Returns the settings to plan with. The user's take precedence. */
  overrides(requested: readonly SettingOverride[] = []): SettingOverride[] {
    return this.#merge(requested).filter((override) => !this.#isDirective(override));
  }

  /**
   * Records the directives and the unread settings. What a saved plan has from an earlier reading or `--set` stays
   * known.
   */
  record(plan: Plan, requested: readonly SettingOverride[] = []): Plan {
    const system = this.#system;
    const directives = this.#merge(requested).filter((override) => this.#isDirective(override));
    for (const { key, text } of directives.filter((one) => this.#parse(one.key, one.text) === undefined)) {
      const hint = `use the value in the members' configuration, such as ${system.directives?.[key]?.weakest}`;
      throw new UserError(`--set ${system.name}.${key} is out of range`, text, hint);
    }
    const workloads = plan.workloads.map(({ name }) => name);
    const context = { n: plan.members.length, attached: this.agreed };
    const attachedOf = ({ settings, attached: saved }: PlannedChannel): AttachedSettings => {
      const ignored = system.ignoredSettings?.(settings, workloads, context) ?? {};
      const isUnknown = (key: string): boolean =>
        ignored[key] === undefined &&
        requested.every((override) => override.key !== key) &&
        (saved === undefined || key in saved.unread || this.#values.has(key));
      return {
        directives: { ...saved?.directives, ...Object.fromEntries(directives.map(({ key, text }) => [key, text])) },
        unread: Object.fromEntries(Object.entries(this.#unread).filter(([key]) => isUnknown(key))),
      };
    };
    const channels = plan.channels.map((channel) => ({ ...channel, attached: attachedOf(channel) }));
    return withDeadline({ ...plan, channels }, [system]);
  }

  #merge(requested: readonly SettingOverride[]): SettingOverride[] {
    const read = [...this.#values].map(([key, [value]]) => ({
      protocol: this.#system.name,
      key,
      text: String(value),
      isReported: true as const,
    }));
    return [...read.filter(({ key }) => requested.every((override) => override.key !== key)), ...requested];
  }

  #isDirective({ protocol, key }: SettingOverride): boolean {
    return protocol === this.#system.name && Object.hasOwn(this.#system.directives ?? {}, key);
  }

  #parse(key: string, text: string): Data | undefined {
    const setting = this.#system.settings[key];
    if (setting === undefined) return this.#system.directives?.[key]?.pattern.test(text) ? text : undefined;
    return attempt(() => parseSetting(setting, text, key) as Data);
  }
}

/** Members that hearsay starts have exactly the plan's settings. */
export const withoutAttachedSettings = (plan: Plan): Plan => ({
  ...plan,
  channels: plan.channels.map(({ attached: _, ...channel }) => channel),
});
