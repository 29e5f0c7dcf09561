/** Validates the default export of a custom adapter module, and fills in defaults for missing optional fields. */

import type { Claim, Conditions } from '../../impl/protocol.ts';
import { DEFAULT_CLAIM_SOURCE, type FallbackClaim } from '../model/claims/channel-claims.ts';
import { UserError } from '../model/errors.ts';
import { PROTOCOL_PATTERN } from '../model/plans/plan-limits.ts';
import type { PropertyName } from '../model/properties/catalogue.ts';
import type { AnySystem } from '../model/system.ts';
import { isDataWorkload } from '../model/systems/system-data.ts';
import { AdapterSupport } from './adapter-support.ts';
import { withBroadcastDefaults } from './broadcast-defaults.ts';
import { checkPreparation } from './check-preparation.ts';
import { checkSkippedDataChecks, lacksPhantomClaim, phantomClaimOf } from './data-claims.ts';
import { withDeclaredBroadcast } from './declared-broadcast.ts';
import { flattenAdapter, withOverrides } from './flat-adapter.ts';
import { toleranceOf } from './max-byzantine.ts';

const DETECTION_MS = 30_000;
const CONVERGENCE_MS = 60_000;

const DEFAULTS = {
  role: 'membership',
  workloads: ['membership'],
  settings: {},
  converges: true,
  bounds: () => ({ convergenceMs: CONVERGENCE_MS, detectionMs: DETECTION_MS }),
  usualTimeMs: 70_000,
} as const satisfies Partial<AnySystem>;

const SOURCE = `${DEFAULT_CLAIM_SOURCE}: the adapter declares no claims`;

/**
 * Returns why acknowledged writes may be lost: a system that replicates to all members needs a majority to keep its
 * state.
 */
function whyMajorityMayLoseState(
  _: unknown,
  { n, livesLost, unrecovered = livesLost }: Conditions,
): string | undefined {
  return unrecovered.length > (n - 1) >> 1
    ? `${unrecovered.length} of ${n} members may lose their state, but a majority must keep it`
    : undefined;
}

/**
 * Returns the default claims of an adapter that declares none. A claim's `beyond` returns why a plan is outside its
 * fault model.
 */
function defaultClaims(adapter: Partial<AnySystem>) {
  const claim = (property: PropertyName, statement: string, beyond?: Claim<unknown>['beyond']): FallbackClaim => ({
    property,
    strength: 'guaranteed',
    statement,
    source: SOURCE,
    isDefault: true,
    ...(beyond === undefined ? {} : { beyond }),
  });
  const whyNoDetectionBound: Claim<unknown>['beyond'] = (settings, conditions) =>
    adapter.bounds !== undefined && adapter.bounds(settings, conditions).detectionMs === undefined
      ? "the adapter's bounds have no detectionMs"
      : undefined;
  // Many systems may lose writes by design, so a loss is reported, but fails the run only with `--strict`.
  const { isLinearizable = false, workloads = [] } = adapter;
  const beyond = isLinearizable ? whyMajorityMayLoseState : () => 'the adapter does not claim this';
  const dataClaims: FallbackClaim[] = [
    claim(
      'lost-writes',
      `no acknowledged write is lost, unless a later write replaced it${isLinearizable ? '' : '; fails a run only with --strict'}`,
      beyond,
    ),
    { ...phantomClaimOf(adapter), source: SOURCE, isDefault: true },
  ];
  const linearizability: FallbackClaim = {
    ...claim('linearizability', 'every key is linearizable', beyond),
    source: 'isLinearizable in the adapter',
    isDefault: false,
  };
  const bound = (name: string, defaultMs: number): string =>
    adapter.bounds === undefined ? `${defaultMs / 1000} s` : `the adapter's ${name}`;
  const converges = `${bound('convergenceMs', CONVERGENCE_MS)} after the heal, all members list exactly the running members`;
  const detects = `${bound('detectionMs', DETECTION_MS)} after a member crashes, no other member marks it alive`;
  const isStore = workloads.some(isDataWorkload);
  return [
    claim('convergence', converges),
    claim('detection', detects, whyNoDetectionBound),
    ...(isStore ? dataClaims : []),
    ...(isLinearizable && (isStore || workloads.includes('lin-kv')) ? [linearizability] : []),
  ];
}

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
    claims: defaultClaims(adapter),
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
  if (lacksPhantomClaim(adapter)) missing.push(['claims', [...adapter.claims, phantomClaimOf(adapter)]]);
  const filled = missing.length === 0 ? adapter : withOverrides(adapter, Object.fromEntries(missing));
  const system = withDeclaredBroadcast(withBroadcastDefaults(filled));
  const { claimCaveats } = new AdapterSupport(system);
  if (claimCaveats.length === 0) return system;
  const caveat = [system.caveat ?? [], claimCaveats].flat().join('; ');
  return withOverrides(system, { caveat });
}
