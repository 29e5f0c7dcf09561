/** Formats numbers, times, values and lists for witnesses, the terminal and reports. */

/** `toLocaleString` loads locale data, which costs each process about 20 ms. */
const grouped = (integer: number): string =>
  Number.isSafeInteger(integer) ? String(integer).replace(/\B(?=(\d{3})+$)/g, ',') : integer.toLocaleString('en-US');

/** Returns about three significant digits, with thousands grouped: `1,234`, `12.3`, `0.0123`. */
export function formatNumber(value: number): string {
  if (!Number.isFinite(value)) return String(value);
  const size = Math.abs(value);
  if (size >= 100 || Number.isInteger(value)) return grouped(Math.round(value));
  if (size >= 1) return String(Number(value.toFixed(size >= 10 ? 1 : 2)));
  return String(Number(value.toPrecision(3)));
}

/** Formats a fraction as a percentage: `12.3 %`. A value just below 1 is never rounded up to 100 %. */
export function percent(fraction: number): string {
  const value = 100 * fraction;
  if (value > 99 && value < 100) return `${Number((100 - Number((100 - value).toPrecision(2))).toFixed(9))} %`;
  return `${formatNumber(value)} %`;
}

/** Formats a relative change as `+12.3 %` or `-5 %`. */
export function formatChange(fraction: number): string {
  const value = formatNumber(100 * fraction);
  return `${fraction > 0 && value !== '0' ? '+' : ''}${value === '-0' ? '0' : value} %`;
}

/** Formats ns since the start of the run as `8.1 s`. */
export function seconds(ns: number): string {
  return Number.isFinite(ns) ? `${(ns / 1e9).toFixed(ns < 1e8 && ns > 0 ? 2 : 1)} s` : 'the end';
}

/** Formats ns since the run's start as `12.345 s`. */
export function formatTimestamp(time: number): string {
  return `${(time / 1e9).toFixed(3)} s`;
}

/** Formats a duration as `340 ms`, `1.34 s` or `85.2 s`. */
export function formatDuration(ms: number): string {
  return ms < 1000 ? `${formatNumber(ms)} ms` : `${formatNumber(ms / 1000)} s`;
}

/** The larger display units of each metric unit. Each is 1,000 times the one before. */
const LARGER_UNITS: Readonly<Record<string, readonly string[]>> = {
  ms: ['s'],
  bytes: ['kB', 'MB'],
  'bytes/s': ['kB/s', 'MB/s'],
};
const UNIT_LABELS: Readonly<Record<string, string>> = { '1/s': 'per second', '1/h': 'per hour', count: '', ratio: '' };

/** Returns the unit in which to show a metric's values up to `max`, and its size in the metric's own unit. */
export function displayUnit(unit: string, max: number): readonly [name: string, size: number] {
  if (unit === 'share') return ['%', 0.01];
  const larger = (LARGER_UNITS[unit] ?? []).map((name, index) => [name, 1000 ** (index + 1)] as const);
  return larger.findLast(([, size]) => max >= size) ?? [UNIT_LABELS[unit] ?? unit, 1];
}

/** Formats values of one metric in a common unit, with enough digits to tell them apart: `1.24 s` and `1 s`. */
export function formatInOneUnit(unit: string, values: readonly number[]): string[] {
  const [name, size] = displayUnit(unit, Math.max(...values.map(Math.abs)));
  const scaled = values.map((value) => Number((value / size).toPrecision(15)));
  const areDistinct = (texts: readonly string[]): boolean => new Set(texts).size === new Set(scaled).size;
  let texts = scaled.map(formatNumber);
  for (let digits = 4; digits <= 15 && !areDistinct(texts); digits++) {
    texts = scaled.map((value) => String(Number(value.toPrecision(digits))));
  }
  return texts.map((text) => `${text} ${name}`.trim());
}

/** Truncates text to 60 characters. */
export function truncate(text: string): string {
  return text.length > 60 ? `${text.slice(0, 57)}...` : text;
}

/** Describes a write to a key, or its deletion if `value` is null. */
export function describeKeyChange(key: string, value: string | null): string {
  return value === null ? `the deletion of ${key}` : `the write of ${truncate(value)} to ${key}`;
}

/** Lists up to `max` names: `n1, n2 and 3 more`. */
export function names(members: readonly string[], max = 5): string {
  if (members.length <= max) return members.join(', ');
  return `${members.slice(0, max).join(', ')} and ${members.length - max} more`;
}

/** Capitalizes the first letter, unless the text begins with a member's name such as n1 or redis-1. */
export function capitalize(text: string): string {
  return /^[a-z][\w-]*\d/.test(text) ? text : text.charAt(0).toUpperCase() + text.slice(1);
}

/** Capitalizes the text and adds a full stop. */
export function sentence(text: string): string {
  return `${capitalize(text)}.`;
}

/** Joins texts as `a, b and c`. */
export function listed(texts: readonly string[], last: 'and' | 'or' = 'and'): string {
  return texts.length < 2 ? texts.join('') : `${texts.slice(0, -1).join(', ')} ${last} ${texts.at(-1)}`;
}

export function plural(count: number, singular: string, pluralForm = `${singular}s`): string {
  return `${formatNumber(count)} ${count === 1 ? singular : pluralForm}`;
}

/** Names a member, with its life if it has lost its state before: `n1`, `n1 (life 2)`. */
export function memberInLife(member: string, life: number): string {
  return life === 1 ? member : `${member} (life ${life})`;
}

/** Returns a fault's kind and id, or just the id if it already begins with the kind. */
export function faultName(kind: string, id: string): string {
  return id.startsWith(kind) ? id : `${kind} ${id}`;
}

const NETWORK_ERRORS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  ECONNRESET: 'connection reset',
  EPIPE: 'connection closed',
  ETIMEDOUT: 'connection timed out',
  EHOSTUNREACH: 'host unreachable',
  ENETUNREACH: 'network unreachable',
};

/** Shortens a client error to a readable network error, or to the system's leading error code. */
export function shortError(text: string): string {
  const network = /\bE[A-Z]{4,}\b/.exec(text)?.[0] ?? '';
  const code = /^[A-Z]{4,}\b/.exec(text)?.[0];
  return NETWORK_ERRORS[network] ?? code ?? truncate(text);
}

/** Formats the time that is left. Rounds up, so that a bound stays true. */
export const roughDuration = (ms: number): string =>
  ms > 50_000 ? `${Math.ceil(ms / 60_000)} min` : `${10 * Math.max(1, Math.ceil(ms / 10_000))} s`;
