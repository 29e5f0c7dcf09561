/** Parses a sweep over one setting: `--set swim.probeIntervalMs=200..1000` or `=200,500,1000`. */
import { UserError } from '../../../util/errors.ts';
import type { SettingOverride } from '../../plan/plan-request.ts';

export interface Sweep {
  readonly setting: Pick<SettingOverride, 'protocol' | 'key'>;
  /** The values as command-line text. */
  readonly values: readonly string[];
  /** Returns all overrides, with the swept setting at `value`. */
  at(value: string): readonly SettingOverride[];
}

/** A range is sampled at no more than this many evenly spaced values. */
const MAX_RANGE_VALUES = 10;
const MAX_VALUES = 50;

/** Returns undefined if every setting has a single value. */
export function parseSweep(set: readonly SettingOverride[]): Sweep | undefined {
  const swept = set.flatMap((setting) => {
    const values = valuesIn(setting.text);
    return values === undefined ? [] : [{ setting, values }];
  });
  const [first, second] = swept;
  if (first === undefined) return undefined;
  if (second !== undefined) {
    const given = `${second.setting.protocol}.${second.setting.key}=${second.setting.text}`;
    throw new UserError('only one --set may have several values', given, 'give the others one value');
  }
  const { setting, values } = first;
  if (values.length > MAX_VALUES)
    throw new UserError('--set has too many values', setting.text, `use at most ${MAX_VALUES}`);
  return {
    setting,
    values,
    at: (text) => set.map((override) => (override === setting ? { ...override, text } : override)),
  };
}

function valuesIn(text: string): readonly string[] | undefined {
  const range = /^\s*(\d+(?:\.\d+)?)\s*\.\.\s*(\d+(?:\.\d+)?)\s*$/.exec(text);
  if (range !== null) return expandRange(Number(range[1]), Number(range[2]), text);
  const parts = text.split(',').map((part) => part.trim());
  if (parts.length < 2) return undefined;
  const unique = [...new Set(parts)];
  if (unique.includes(''))
    throw new UserError('--set has an empty value', text, 'use a list or a range, such as 1,2,5 or 1..10');
  return unique.length < 2 ? undefined : unique;
}

function expandRange(min: number, max: number, text: string): readonly string[] {
  if (!(min < max))
    throw new UserError('--set has a range that is not ascending', text, 'put the smaller number first: 1..10');
  const isInteger = Number.isInteger(min) && Number.isInteger(max);
  const steps = isInteger ? Math.min(max - min, MAX_RANGE_VALUES - 1) : MAX_RANGE_VALUES - 1;
  const values = Array.from({ length: steps + 1 }, (_, i) => min + ((max - min) * i) / steps);
  return values.map((value) => String(isInteger ? Math.round(value) : Number(value.toPrecision(6))));
}
