/**
 * Parses values with units: `500ms`, `30s`, `1mbit`, `10%` or `0.1`, `6/min`. Every parser throws UserError on invalid
 * input.
 */
import { UserError } from './errors.ts';

const DURATION = /^([+-]?\d+(?:\.\d+)?)\s*(us|ms|s|m|min|h)?$/;
const DURATION_MS: Readonly<Record<string, number>> = {
  us: 0.001,
  ms: 1,
  s: 1000,
  m: 60_000,
  min: 60_000,
  h: 3_600_000,
};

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
  const match = DURATION.exec(text.trim().toLowerCase());
  if (!match) throw new UserError(`${label} is not a duration`, text, 'write a number and a unit: 500ms, 30s or 2m');
  const [, digits, unit] = match;
  if (unit === undefined && Number(digits) !== 0) throw missingUnitError(text, label, options.suggestedUnit ?? 'ms');
  const value = Number(digits) * (DURATION_MS[unit ?? 'ms'] ?? 1);
  const min = options.min ?? (options.signed ? Number.NEGATIVE_INFINITY : 0);
  const max = options.max ?? 24 * 3_600_000;
  if (value < min || Math.abs(value) > max) {
    const lowest = Number.isFinite(min) ? min : -max;
    const hint = `use a duration from ${durationText(lowest)} to ${durationText(max)}`;
    throw new UserError(`${label} is out of range`, text, hint);
  }
  return value;
}

/** Formats a duration in the syntax of flags: `1s`, `24h`. */
export function durationText(ms: number): string {
  const unit = (['h', 'm', 's'] as const).find((name) => ms !== 0 && ms % (DURATION_MS[name] ?? 1) === 0) ?? 'ms';
  return `${ms / (DURATION_MS[unit] ?? 1)}${unit}`;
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

const RATE_BITS: Readonly<Record<string, number>> = {
  bit: 1,
  kbit: 1e3,
  mbit: 1e6,
  gbit: 1e9,
  bps: 8,
  kbps: 8e3,
  mbps: 8e6,
};

/** Parses tc's units into bits per second: bit, kbit, mbit, gbit. As in tc, bps, kbps and mbps are bytes per second. */
export function parseBandwidth(text: string, label: string): number {
  const match = /^(\d+(?:\.\d+)?)\s*([a-z]+)$/i.exec(text.trim());
  const scale = RATE_BITS[match?.[2]?.toLowerCase() ?? ''];
  const value = match && scale !== undefined ? Number(match[1]) * scale : Number.NaN;
  if (!(value >= 1000 && value <= 1e12)) {
    throw new UserError(`${label} is not a bandwidth from 1kbit to 1000gbit`, text, 'write it as 1mbit or 64kbit');
  }
  return value;
}

const BYTES: Readonly<Record<string, number>> = { b: 1, kb: 1e3, mb: 1e6, gb: 1e9, kib: 2 ** 10, mib: 2 ** 20 };

/** Parses a size in [min, max] into bytes: `100B`, `1kB`, `64KiB`, or a number of bytes. */
export function parseBytes(text: string, label: string, min: number, max: number): number {
  const [, digits, unit = 'b'] = /^(\d+(?:\.\d+)?)\s*([a-z]+)?$/.exec(text.trim().toLowerCase()) ?? [];
  const value = Math.round(Number(digits) * (BYTES[unit] ?? Number.NaN));
  if (value >= min && value <= max) return value;
  const what = `${label} is not a size from ${bytesText(min)} to ${bytesText(max)}`;
  throw new UserError(what, text, 'write it as 100B, 1kB or 64KiB');
}

/** Formats a size without rounding it: `100 B`, `1.024 kB`. */
export function bytesText(bytes: number): string {
  return bytes < 1e3 ? `${bytes} B` : bytes < 1e6 ? `${bytes / 1e3} kB` : `${bytes / 1e6} MB`;
}

/** Parses `10/s`, `6/min`, `3/h` or `10` into events per second. With `suggestedUnit`, a bare number is an error. */
export function parseRate(text: string, label: string, options: { suggestedUnit?: '/min'; max?: number } = {}): number {
  const match = /^(\d+(?:\.\d+)?)\s*(?:\/\s*(s|m|min|h))?$/.exec(text.trim().toLowerCase());
  const value = match ? (Number(match[1]) * 1000) / (DURATION_MS[match[2] ?? 's'] ?? 1000) : Number.NaN;
  const max = options.max ?? 1e6;
  if (!(value <= max) || value === 0) {
    throw new UserError(`${label} is not a rate above 0 and up to ${max}/s`, text, 'write it as 10/s or 6/min');
  }
  if (match?.[2] === undefined && options.suggestedUnit !== undefined)
    throw missingUnitError(text, label, options.suggestedUnit);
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
