/** The scope of an SLO: what stands before the slash in `during:partition/delivery_ms.p99`. */

import { NAME_PATTERN } from '../../nemesis/contract/plan-limits.ts';
import { FAULT_KINDS } from '../../nemesis/registry.ts';
import type { MetricSpec } from '../facts/metrics/declaration.ts';
import { isAfterFault } from '../facts/named-steps.ts';
import type { Plan } from '../model/plan.ts';
import { groupInScope } from '../model/plans/groups.ts';

export const PHASES = ['idle', 'load'];
const AFTER_LOAD = 'after:load';

/** The names of workloads and protocols that a scope may use. */
export interface SloScopes {
  readonly workloads: readonly string[];
  readonly channels: readonly string[];
}

type Scope =
  /** `fault` is undefined for `after:load`. */
  | { readonly kind: 'during' | 'after'; readonly fault: string | undefined }
  | { readonly kind: 'phase' }
  | { readonly kind: 'group'; readonly name: string }
  /** A workload or a protocol, without the kind of message. */
  | { readonly kind: 'part'; readonly name: string };

export function parseScope(text: string): Scope {
  const [[kind, fault], group] = [text.split(':'), groupInScope(text)];
  if (group !== undefined) return { kind: 'group', name: group };
  if (fault !== undefined && (kind === 'during' || kind === 'after')) {
    return { kind, fault: text === AFTER_LOAD ? undefined : fault };
  }
  return PHASES.includes(text) ? { kind: 'phase' } : { kind: 'part', name: text.split('.')[0] ?? text };
}

/** Returns the name in `after:STEP`. For the metrics of convergence, `after:` may name a fault instead. */
export function stepOf({ scope, spec }: { readonly scope: string | undefined; readonly spec: MetricSpec }) {
  if (spec.scopes.includes('after') && isAfterFault(scope ?? '')) return undefined;
  const name = spec.scopes.includes('step') ? /^after:(.*)/.exec(scope ?? '')?.[1] : undefined;
  return name !== undefined && NAME_PATTERN.test(name) ? name : undefined;
}

/** Lists the scopes of a metric, except kinds of messages, steps and groups, which only the protocols and the plan know. */
export function scopesOf({ scopes }: MetricSpec, { workloads, channels }: SloScopes): string[] {
  const faults = (prefix: string): string[] => FAULT_KINDS.map(({ type }) => `${prefix}:${type}`);
  const byKind = {
    workload: workloads,
    channel: channels,
    kind: [],
    step: [],
    group: [],
    phase: PHASES,
    during: faults('during'),
    after: [AFTER_LOAD, ...faults('after')],
  };
  return [...new Set(scopes.flatMap((kind) => byKind[kind]))];
}

/** Returns a scope as results show it: `workload=register`, `during=partition`, `after=load`, `phase=idle`. */
export function scopeLabel(text: string, plan: Plan): string {
  const { kind } = parseScope(text);
  if (kind === 'phase') return `phase=${text}`;
  if (kind !== 'part') return text.replace(':', '=');
  return plan.workloads.some(({ name }) => name === text) ? `workload=${text}` : `channel=${text}`;
}
