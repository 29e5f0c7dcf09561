/** Members need their secret settings, so these are masked in a copy that goes into the results. */

import { mapTexts } from '../../../util/map-texts.ts';
import { mask, maskSetting } from '../../../util/mask.ts';

export const maskSettings = <T extends object>(settings: T): T =>
  Object.fromEntries(
    Object.entries(settings).map(([key, value]) => [key, mapTexts(value, (text) => maskSetting(key, text))]),
  ) as T;

/** What a channel and its upgrade have from the user. */
interface Configured {
  readonly settings: object;
  readonly options?: object | undefined;
  readonly config?: { readonly settings: object; readonly lines: readonly string[] } | undefined;
  readonly attached?: { readonly unread: object } | undefined;
  readonly upgrade?: Configured | undefined;
}

function maskChannel<T extends Configured>(channel: T): T {
  const { settings, options, config, attached, upgrade } = channel;
  return {
    ...channel,
    settings: maskSettings(settings),
    ...(options && { options: maskSettings(options) }),
    ...(config && { config: { ...config, settings: maskSettings(config.settings), lines: config.lines.map(mask) } }),
    ...(attached && { attached: { ...attached, unread: maskUnread(attached.unread) } }),
    ...(upgrade && { upgrade: maskChannel(upgrade) }),
  };
}

const maskUnread = (unread: object): object =>
  Object.fromEntries(Object.entries(unread).map(([key, why]) => [key, maskSettings(why)]));

export const maskPlan = <T extends { readonly channels: readonly Configured[] }>(plan: T): T => ({
  ...plan,
  channels: plan.channels.map(maskChannel),
});

type Override = Readonly<Record<'key' | 'text', string>>;

const maskOverride = (given: Override): Override => ({ ...given, text: maskSetting(given.key, given.text) });

/** A replacer for `JSON.stringify`, for a result that includes plans, or the `overrides` of `--set`. */
export function withMaskedSettings(key: string, value: unknown): unknown {
  if (key === 'override') return value && maskOverride(value as Override);
  if (!Array.isArray(value)) return value;
  if (key === 'overrides') return value.map(maskOverride);
  return key === 'channels' ? value.map((each) => (each?.settings ? maskChannel(each) : each)) : value;
}
