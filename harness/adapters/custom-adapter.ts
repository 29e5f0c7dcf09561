/** Validates the default export of a custom adapter module, and fills in defaults for missing optional fields. */

import type { AnySystem } from '../../domain/model/system.ts';
import { PROTOCOL_PATTERN } from '../../nemesis/contract/plan-limits.ts';
import { UserError } from '../../util/errors.ts';
import { checkBroadcastGuarantee, withBroadcastDefaults } from './broadcast-defaults.ts';
import { checkGroups } from './check-groups.ts';
import { checkPreparation } from './check-preparation.ts';
import { flattenAdapter, withOverrides } from './flat-adapter.ts';
import { DEFAULT_BOUNDS, withImpliedClaims } from './implied-claims.ts';
import { toleranceOf } from './max-byzantine.ts';
import { checkSkippedDataChecks } from './skipped-data-checks.ts';

const DEFAULTS = {
  role: 'membership',
  workloads: ['membership'],
  settings: {},
  converges: true,
  claims: [],
  bounds: () => DEFAULT_BOUNDS,
  usualTimeMs: 70_000,
} as const satisfies Partial<AnySystem>;

const REQUIRED_FIELDS = { name: 'string', program: 'string', command: 'function', connect: 'function' } as const;

/** Whether this is a state machine, a Go service with glue, or a library, and not an adapter that lacks a field. */
function isProtocol(exported: object): boolean {
  if ('connect' in exported) return false;
  const isService = 'go' in exported && !('program' in exported);
  const isLibrary = 'program' in exported && !('command' in exported);
  return 'handle' in exported || ('role' in exported && (isService || isLibrary));
}

/**
 * Validates an adapter and adds defaults. Throws a UserError that names the missing or invalid field. `path` is the
 * module's path.
 */
export function completeAdapter(exported: unknown, path: string): AnySystem {
  const hint = 'hearsay new system NAME generates a complete adapter';
  if (typeof exported !== 'object' || exported === null) {
    throw new UserError("the module's default export is not an adapter", path, hint);
  }
  const adapter = flattenAdapter(exported as AnySystem);
  if (isProtocol(adapter))
    throw new UserError("this file is a protocol, not a system's adapter", path, 'pass it with --protocol');
  for (const [field, type] of Object.entries(REQUIRED_FIELDS)) {
    const found = adapter[field as keyof typeof REQUIRED_FIELDS];
    if (found === undefined) throw new UserError(`the adapter has no ${field}`, path, hint);
    if (typeof found !== type) throw new UserError(`the adapter's ${field} is not a ${type}`, path, hint);
  }
  const { name, program } = adapter;
  if (!PROTOCOL_PATTERN.test(name)) {
    throw new UserError(
      "the adapter's name may contain only lowercase letters, digits and hyphens",
      name,
      'use a name such as my-system',
    );
  }
  const derived = {
    summary: `${name}, through a custom adapter`,
    source: path,
    install: `install ${program}`,
  };
  const missing: [string, unknown][] = Object.entries({ ...DEFAULTS, ...derived }).filter(
    ([field]) => !(field in adapter),
  );
  if (adapter.maxByzantine !== undefined) missing.push(['tolerates', [toleranceOf(adapter)]]);
  checkSkippedDataChecks(adapter, path);
  checkPreparation(adapter, path);
  checkGroups(adapter, path);
  const filled = withOverrides(adapter, Object.fromEntries(missing));
  checkBroadcastGuarantee(filled);
  const hasBounds = 'bounds' in adapter;
  const system = withBroadcastDefaults(filled, hasBounds);
  return withOverrides(system, { claims: withImpliedClaims(system, hasBounds) });
}
