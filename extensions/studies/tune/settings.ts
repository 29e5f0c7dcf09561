/** Chooses the settings that `hearsay tune` tries: one change at a time, relative to the current configuration. */

import { declarationOf } from '../../../domain/model/claims/declarations.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { addSecretSetting } from '../../../domain/model/plans/secret-settings.ts';
import { parseSetting, settingAccepts } from '../../../harness/plan/check-settings.ts';
import type { SettingOverride } from '../../../harness/plan/plan-request.ts';
import type { AnyDeclaration, Setting } from '../../../impl/protocol.ts';
import { UserError } from '../../../util/errors.ts';
import { formatDuration, formatNumber } from '../../../util/format.ts';
import { maskSetting } from '../../../util/mask.ts';

/** A change to one setting. */
export interface Candidate {
  readonly override: SettingOverride;
  /** For example `node timeout 5 s`. */
  readonly title: string;
  /** The current value, such as `15 s`. */
  readonly now: string;
  /** Where the system defines the setting, such as `redis.conf, cluster-node-timeout`. */
  readonly source: string;
}

const HALVED_AND_DOUBLED = [0.5, 2];

/** Returns the changes given with `--try`. `plan` has the current settings. Throws a UserError. */
export function chosenCandidates(
  plan: Plan,
  declarations: readonly AnyDeclaration[],
  chosen: readonly SettingOverride[],
): Candidate[] {
  return chosen.map(({ protocol, key, text }) => {
    const changed = plan.channels.find((channel) => channel.protocol === protocol);
    const settings = changed?.settings;
    const specs = specsOf(changed && declarationOf(changed, declarations));
    const spec = Object.hasOwn(specs, key) ? specs[key] : undefined;
    if (settings === undefined || spec === undefined) {
      const known = plan.channels.flatMap((channel) =>
        Object.keys(channel.settings).map((name) => `${channel.protocol}.${name}`),
      );
      throw new UserError('unknown setting in --try', `${protocol}.${key}`, `use one of ${known.join(', ')}`);
    }
    const value = parseSetting(spec, text, `--try ${protocol}.${key}`);
    if (value === settings[key])
      throw new UserError('--try repeats the current value', `${protocol}.${key}=${text}`, 'use a different value');
    return candidateOf(protocol, key, spec, settings[key], value);
  });
}

/** Returns the default changes to try. Throws a UserError if an adapter's `tuning` names an unknown setting. */
export function candidatesOf(plan: Plan, declarations: readonly AnyDeclaration[]): Candidate[] {
  return plan.channels.flatMap((channel) => {
    const { protocol, settings } = channel;
    const declaration = declarationOf(channel, declarations);
    const specs = specsOf(declaration);
    const workloads = plan.workloads.map(({ name }) => name);
    return Object.entries(tuningOf(declaration, specs)).flatMap(([key, tuningValues]) => {
      const spec = specs[key];
      if (spec === undefined) {
        const hint = `its settings are ${Object.keys(specs).join(', ')}`;
        throw new UserError(`the tuning of ${protocol} refers to an unknown setting`, key, hint);
      }
      const current = settings[key];
      const values = tuningValues.map((factorOrValue) =>
        typeof factorOrValue === 'number' && typeof current === 'number'
          ? scaled(current, factorOrValue)
          : factorOrValue,
      );
      return [...new Set(values)]
        .filter((value) => value !== current && settingAccepts(spec, value))
        .filter((value) => declaration?.ignoredSettings?.({ ...settings, [key]: value }, workloads)[key] === undefined)
        .map((value) => candidateOf(protocol, key, spec, current, value));
    });
  });
}

type Specs = Readonly<Record<string, Setting<unknown>>>;

const specsOf = (declaration: AnyDeclaration | undefined): Specs => (declaration?.settings ?? {}) as Specs;

function candidateOf(
  protocol: string,
  key: string,
  spec: Setting<unknown>,
  current: unknown,
  value: unknown,
): Candidate {
  addSecretSetting(key, spec, value);
  const shown = (each: unknown) => valueText(spec, typeof each === 'string' ? maskSetting(key, each) : each);
  return {
    override: { protocol, key, text: String(value) },
    title: `${labelOf(key)} ${shown(value)}`,
    now: shown(current),
    source: spec.source,
  };
}

function tuningOf(declaration: AnyDeclaration | undefined, specs: Specs): Readonly<Record<string, readonly unknown[]>> {
  const { tuning } = declaration ?? {};
  if (tuning !== undefined) return tuning as Readonly<Record<string, readonly unknown[]>>;
  const times = Object.keys(specs).filter((key) => specs[key]?.unit === 'ms');
  return Object.fromEntries(times.map((key) => [key, HALVED_AND_DOUBLED]));
}

/** Multiplies a value and rounds it to an integer from 10 up, since nobody configures 3333.33 ms. */
function scaled(value: number, factor: number): number {
  const exact = value * factor;
  return exact >= 10 ? Math.round(exact) : Number(exact.toPrecision(3));
}

/** Turns `nodeTimeoutMs` into `node timeout`. */
function labelOf(key: string): string {
  return key
    .replace(/Ms$/, '')
    .replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`)
    .trim();
}

function valueText({ unit }: Setting<unknown>, value: unknown): string {
  if (typeof value !== 'number') return String(value);
  return unit === 'ms' ? formatDuration(value) : formatNumber(value);
}
