/** Helpers for adapters that import a system's native configuration file. */

import type { System } from '../../domain/model/system.ts';
import type { Data } from '../../impl/protocol.ts';

export { NO_EFFECT, REPLACED, SET_BY_HEARSAY } from '../../domain/model/systems/omitted-keys.ts';

/** A reason for excluding a key of the file that raises a caveat. */
export const SECRET = 'ignored as secrets';

export type ConfigReadBack = Awaited<ReturnType<NonNullable<System['readBackConfig']>>>;

/** Keys that are not passed to the system, grouped by reason. A trailing * matches any suffix. */
export type Exclusions = Readonly<Record<string, readonly string[]>>;

/** Catches secrets that no exclusion list knows: keys of later versions, modules or other programs. */
export const isSecretName = (name: string): boolean => /auth|pass|secret|token/i.test(name);

/** Whether a text has a password before a host, as URLs do, or a parameter that is named like a secret. */
export const hasCredential = (text: string): boolean => /:.*@|(auth|key|pass\w*|secret|token)=/i.test(text);

export function whyExcluded(rules: Exclusions, name: string): string | undefined {
  const matches = (rule: string): boolean => (rule.endsWith('*') ? name.startsWith(rule.slice(0, -1)) : name === rule);
  const why = Object.keys(rules).find((reason) => rules[reason]?.some(matches));
  return why ?? (isSecretName(name) ? SECRET : undefined);
}

/**
 * Returns a key's value from imported lines that are each one JSON property. Undefined if it is missing, or the lines
 * are not JSON.
 */
export function configValue(lines: readonly string[] | undefined, key: string): unknown {
  const prefix = `${JSON.stringify(key)}: `;
  try {
    return JSON.parse(lines?.findLast((line) => line.startsWith(prefix))?.slice(prefix.length) ?? '');
  } catch {
    return undefined;
  }
}

const UNITS: Record<string, number> = { h: 3_600_000, m: 60_000, s: 1000, ms: 1, us: 1e-3, µs: 1e-3, ns: 1e-6 };

/**
 * Parses a Go duration, such as `1m30s`, into ms. Returns any other value unchanged, for settings validation to reject.
 */
export function goDurationMs(text: unknown): Data {
  if (typeof text !== 'string' || !/^(\d+(\.\d+)?(h|ms?|s|us|µs|ns))+$/.test(text)) return text as Data;
  const terms = [...text.matchAll(/([\d.]+)([a-zµ]+)/g)];
  return terms.reduce((sum, [, count, unit = '']) => sum + Number(count) * (UNITS[unit] ?? 0), 0);
}
