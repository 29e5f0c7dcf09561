/**
 * Parses values with units: `500ms`, `30s`, `1mbit`, `10%` or `0.1`, `6/min`. Every parser throws UserError on invalid
 * input.
 */

import { UserError } from './errors.ts';
import { listed } from './format.ts';
import { durationMs, scaleOf, splitQuantity, UNITS } from './quantities.ts';
import { warnOnce } from './warn-once.ts';

/** Returns the error for a number without a unit, with a suggestion such as `--time 20s`. */
function missingUnitError(text: string, label: string, unit: string): UserError {
  const flag = label.startsWith('--') ? `${label} ` : '';
  return new UserError(`${label} has no unit`, text, `write ${flag}${text.trim()}${unit}`);
}

/**
 * Parses a duration into ms. Every value except 0 needs a unit; the error for a missing one suggests `suggestedUnit`.
 */
export function parseDuration(
  text: string,
  label: string,
  options: { suggestedUnit?: 'ms' | 's'; min?: number; max?: number; signed?: boolean } = {},
): number {
  const [number, unit] = splitQuantity(text);
  const { suggestedUnit = 'ms', max = 24 * 3_600_000, min = options.signed ? -max : 0 } = options;
  const isInRange = (ms: number): boolean => ms >= min && ms <= max;
  const value = unit === '' ? number * UNITS.ms[suggestedUnit] : durationMs(text);
  if (Number.isNaN(value)) {
    const examples = ['500ms', '30s', '1m30s'].filter((example) => isInRange(durationMs(example)));
    throw new UserError(
      `${label} is not a duration`,
      text,
      `write a number and a unit, such as ${listed(examples, 'or')}`,
    );
  }
  const lacksUnit = unit === '' && value !== 0;
  if (!isInRange(value)) {
    const hint = `use a duration from ${durationText(min)} to ${durationText(max)}`;
    throw new UserError(`${label} ${lacksUnit ? 'has no unit' : 'is out of range'}`, text, hint);
  }
  if (lacksUnit) throw missingUnitError(text, label, suggestedUnit);
  return value;
}

/** Formats a duration in the syntax of flags: `1s`, `24h`. */
export function durationText(ms: number): string {
  const unit = (['h', 'm', 's'] as const).find((name) => ms !== 0 && ms % UNITS.ms[name] === 0) ?? 'ms';
  return `${ms / UNITS.ms[unit]}${unit}`;
}

/** Parses a fraction in (0, 1], written as `0.1` or `10%`. */
export function parseFraction(text: string, label: string): number {
  const match = /^(\d+(?:\.\d+)?)\s*(%)?$/.exec(text.trim());
  const value = match ? Number(match[1]) / (match[2] ? 100 : 1) : Number.NaN;
  if (!(value > 0 && value <= 1)) {
    throw new UserError(`${label} is not a rate in (0, 1] or a percentage`, text, 'write it as 0.1 or 10%');
  }
  return value;
}

/** Parses `10mbit`, `10Mbit/s` or `1MB/s` into bits per second. As in tc, bps, kbps and mbps are bytes per second. */
export function parseBandwidth(text: string, label: string): number {
  const [number, unit] = splitQuantity(text);
  const value = number * (8 * scaleOf(unit.replace(/^([km]?)bps$/i, '$1B/s'), 'bytes/s'));
  if (!(value >= 1000 && value <= 1e12)) {
    throw new UserError(`${label} is not a bandwidth from 1kbit to 1000gbit`, text, 'write it as 1mbit or 64kbit');
  }
  if (/^[KM]bps$/.test(unit)) {
    const bits = unit.toLowerCase().replace('bps', 'bit');
    warnOnce(
      `${label} ${number}${unit} counts bytes, as in tc, and is ${8 * number}${bits}; for bits, write ${number}${bits}`,
    );
  }
  return value;
}

/** Parses a size in [min, max] into bytes: `100B`, `1kB`, `64KiB`, or a number of bytes. */
export function parseBytes(text: string, label: string, min: number, max: number): number {
  const [number, unit] = splitQuantity(text);
  const value = Math.round(number * scaleOf(unit || 'B', 'bytes'));
  if (value >= min && value <= max) return value;
  const what = `${label} is not a size from ${bytesText(min)} to ${bytesText(max)}`;
  throw new UserError(what, text, 'write it as 100B, 1kB or 64KiB');
}

/** Formats a size without rounding it: `100 B`, `1.024 kB`. */
export function bytesText(bytes: number): string {
  return bytes < 1e3 ? `${bytes} B` : bytes < 1e6 ? `${bytes / 1e3} kB` : `${bytes / 1e6} MB`;
}

/** Parses `10/s`, `6/min`, `1k/s` or `10` into events per second. With `suggestedUnit`, a bare number is an error. */
export function parseRate(text: string, label: string, options: { suggestedUnit?: '/min'; max?: number } = {}): number {
  const [number, unit] = splitQuantity(text);
  // A plan holds this value, and a product with the inexact 1 / 60 would differ in its last bit.
  const value = (number * 1000) / Math.round(1000 / scaleOf(unit || '/s', '1/s'));
  const max = options.max ?? 1e6;
  if (!(value > 0 && value <= max)) {
    const hint = `write it as ${options.suggestedUnit === undefined ? '10/s or ' : ''}6/min`;
    throw new UserError(`${label} is not a rate above 0 and up to ${max}/s`, text, hint);
  }
  if (unit === '' && options.suggestedUnit !== undefined) throw missingUnitError(text, label, options.suggestedUnit);
  return value;
}

/** Parses an integer in [min, max]. */
export function parseInteger(text: string, label: string, min: number, max: number): number {
  const value = /^[+-]?\d+$/.test(text.trim()) ? Number(text) : Number.NaN;
  if (!(value >= min && value <= max)) {
    const hint = `use a value such as ${Math.max(min, 3)}`;
    throw new UserError(`${label} is not an integer from ${min} to ${max}`, text, hint);
  }
  return value;
}

/** Parses a decimal number in [min, max]. */
export function parseNumber(text: string, label: string, min: number, max: number): number {
  const value = /^[+-]?\d+(?:\.\d+)?$/.test(text.trim()) ? Number(text) : Number.NaN;
  if (!(value >= min && value <= max)) {
    throw new UserError(`${label} is not a number from ${min} to ${max}`, text, `use a value such as ${min}`);
  }
  return value;
}
