/** Parses the values of a step's keys. */
import { inspect } from 'node:util';
import { STEP_LIMITS } from '../../../../domain/model/plans/steps.ts';
import { PLAN_LIMITS } from '../../../../nemesis/contract/plan-limits.ts';
import { parseTargets } from '../../../../nemesis/targets.ts';
import { UserError, unknownName } from '../../../../util/errors.ts';
import { parseDuration, parseInteger } from '../../../../util/units.ts';
import type { Range, RequestedTargets } from '../../../plan/steps/requested-steps.ts';

export type Fields = Readonly<Record<string, unknown>>;

export const isMapping = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

export const shown = (value: unknown): string =>
  typeof value === 'string' ? value : value === null ? '' : inspect(value, { breakLength: Infinity, depth: 1 });

export function textOf(key: string, value: unknown, example: string): string {
  const text = typeof value === 'string' || typeof value === 'number' ? String(value).trim() : '';
  if (text === '' || /\p{Cc}/u.test(text))
    throw new UserError(`${key} needs one line of text or a number`, shown(value), `write ${key}: ${example}`);
  if (text.length <= STEP_LIMITS.text) return text;
  throw new UserError(`${key} has more than ${STEP_LIMITS.text} characters`, text, 'shorten it');
}

export function flagOf(key: string, value: unknown): boolean | undefined {
  if (value === undefined || typeof value === 'boolean') return value;
  throw new UserError(`${key} must be true or false`, shown(value), `write ${key}: true`);
}

export function choiceOf<T extends string>(key: string, value: unknown, choices: readonly T[]): T | undefined {
  const found = choices.find((choice) => choice === shown(value).toLowerCase());
  if (value === undefined || found !== undefined) return found;
  throw unknownName(`${key} is unknown`, shown(value), choices, `write one of ${choices.join(', ')}`);
}

export const durationOf = (key: string, value: unknown, min = 1): number =>
  parseDuration(textOf(key, value, '2s'), key, { suggestedUnit: 's', min, max: PLAN_LIMITS.timeMs });

export function rangeOf(key: string, value: unknown): Range {
  const text = textOf(key, value, '2s, or 1s..3s');
  const [minMs = 0, maxMs = minMs, more] = text
    .split('..')
    .map((part, index, all) => durationOf(key, part, key === 'sleep' || index < all.length - 1 ? 0 : 1));
  // A fault cannot last 0 ms, so a range from 0 draws at least 1 ms.
  if (minMs <= maxMs && more === undefined) return [minMs || Math.min(1, maxMs), maxMs];
  throw new UserError(`${key} is not a range from a shorter to a longer time`, text, `write ${key}: 1s..3s`);
}

export function portsOf(value: unknown): number[] {
  const texts = [value].flat().flatMap((item) => textOf('port', item, '7946').split(','));
  if (texts.length === 0 || texts.length > PLAN_LIMITS.ports)
    throw new UserError(`port needs from 1 to ${PLAN_LIMITS.ports} ports`, shown(value), 'write port: [7946, 8301]');
  return [...new Set(texts.map((text) => parseInteger(text.trim(), 'port', 1, 65_535)))];
}

export function targetsOf(key: string, value: unknown): RequestedTargets {
  const text = [value].flat().map((item) => textOf(key, item, 'one').toLowerCase());
  const [, targets = '', except] = /^(.*?)(?: +except +(.*))?$/.exec(text.join()) ?? [];
  return { targets: parseTargets(targets, key), except: except === undefined ? undefined : parseTargets(except, key) };
}
