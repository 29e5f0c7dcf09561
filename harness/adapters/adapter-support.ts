/**
 * Which workloads, properties and metrics can be evaluated through an adapter, and the one thing to add for each of the
 * others.
 */

import { METRICS } from '../../domain/facts/metrics/catalogue.ts';
import type { MetricSpec } from '../../domain/facts/metrics/declaration.ts';
import { ADAPTATION_METRICS } from '../../domain/facts/metrics/declarations/adaptation.ts';
import { AMOUNT_SPECS } from '../../domain/facts/metrics/declarations/amounts.ts';
import { CONVERGENCE_METRICS } from '../../domain/facts/metrics/declarations/convergence.ts';
import { DISSEMINATION_METRICS } from '../../domain/facts/metrics/declarations/dissemination.ts';
import { MEMBERSHIP_METRICS } from '../../domain/facts/metrics/declarations/membership.ts';
import { OUTAGES_METRICS } from '../../domain/facts/metrics/declarations/outages.ts';
import { VIEW_SIZE_METRICS } from '../../domain/facts/metrics/declarations/view-size.ts';
import { BROADCAST_WORKLOADS } from '../../domain/model/claims/broadcast-claims.ts';
import {
  type AdapterWorkload,
  GUARANTEE_CHECKS,
  isAdapterWorkload,
} from '../../domain/model/claims/declared-checks.ts';
import { withRefutation } from '../../domain/model/claims/refutation-claim.ts';
import { definitionOf, type PropertyName, propertiesWhere } from '../../domain/model/properties/catalogue.ts';
import type { SystemWith } from '../../domain/model/systems/system-capabilities.ts';
import { type ClientMethod, clientMethodsOf, reportsDeliveries } from './client-methods.ts';

export interface Support<Name = string> {
  readonly name: Name;
  /** The next thing to add to the adapter, such as `operate() in the client`. Undefined if nothing is missing. */
  readonly missing: string | undefined;
}

type Need = Extract<ClientMethod, 'view' | 'operate' | 'numbers' | 'deliveries'>;

/** What each workload needs of the client. */
const WORKLOAD_NEEDS: Record<AdapterWorkload, readonly Need[]> = {
  membership: ['view'],
  register: ['operate', 'view'],
  'g-set': ['operate', 'numbers', 'view'],
  broadcast: ['operate', 'deliveries'],
  'reliable-broadcast': ['operate', 'deliveries'],
  'lin-kv': ['operate'],
  kafka: ['operate'],
  'txn-rw-register': ['operate'],
  echo: ['operate'],
  'unique-ids': ['operate'],
};

const VIEWS = ['membership'];
const DATA = ['register', 'g-set'];
const KEYS = ['register', 'lin-kv'];
const CLIENT_WORKLOADS = Object.keys(WORKLOAD_NEEDS).filter((name) => name !== 'membership');

/** Returns the workloads of which a property needs one. */
function needsOf(property: PropertyName): readonly string[] | undefined {
  const { adapterNeeds } = definitionOf(property);
  return adapterNeeds === 'clients' ? CLIENT_WORKLOADS : adapterNeeds;
}

const VIEW_METRICS = [...MEMBERSHIP_METRICS, ...VIEW_SIZE_METRICS, ...CONVERGENCE_METRICS];
/** They need a protocol's own reports, or its traffic from the start. */
const PROTOCOL_METRICS = [...ADAPTATION_METRICS.map(({ name }) => name), 'forming_bytes_per_member'];

/** Returns the workloads of which a metric needs one. */
function workloadsOf(spec: MetricSpec): readonly string[] {
  const amount = AMOUNT_SPECS.get(spec.name);
  if (amount?.operations?.includes('add')) return spec.name === 'unreadable_keys' ? ['register'] : DATA;
  if (amount !== undefined) return needsOf(amount.property) ?? [];
  if (VIEW_METRICS.includes(spec)) return VIEWS;
  if (DISSEMINATION_METRICS.includes(spec)) return spec.operations?.includes('broadcast') ? BROADCAST_WORKLOADS : DATA;
  if (OUTAGES_METRICS.includes(spec)) return spec.operations === 'any' ? CLIENT_WORKLOADS : KEYS;
  if (spec.name === 'messages_per_operation') return CLIENT_WORKLOADS;
  return spec.name === 'redundancy' ? BROADCAST_WORKLOADS : [];
}

export function whyUnsupported(support: Support | undefined): string | undefined {
  if (support === undefined) return 'it does not exist for real systems';
  return support.missing && `the adapter lacks ${support.missing}`;
}

/** Each lookup returns undefined for a name that no adapter can support. */
export class AdapterSupport {
  readonly #system: SystemWith<'core' | 'guarantees' | 'configuration' | 'protocol'>;
  #methods: ReadonlySet<ClientMethod> | undefined;

  constructor(system: SystemWith<'core' | 'guarantees' | 'configuration' | 'protocol'>) {
    this.#system = system;
  }

  workload(name: string): Support | undefined {
    return isAdapterWorkload(name) ? { name, missing: this.#missingFor([name]) } : undefined;
  }

  /** Whether a claim of the property could be checked. `workloads` are those that it is checked on. */
  claim(name: PropertyName): (Support<PropertyName> & { readonly workloads: readonly string[] }) | undefined {
    const workloads = needsOf(name);
    return workloads && { name, workloads, missing: this.#missingFor(workloads) };
  }

  metric(spec: MetricSpec): Support | undefined {
    const { name } = spec;
    return PROTOCOL_METRICS.includes(name) ? undefined : { name, missing: this.#missingFor(workloadsOf(spec)) };
  }

  /** The common properties and the adapter's other claims. A property is checked only if it is claimed. */
  get properties(): Support<PropertyName>[] {
    const { claims, converges, retentionMs } = this.#system;
    const claimed = (converges ? withRefutation(claims) : claims)
      .filter(({ strength }) => strength !== 'none')
      .map(({ property }) => property);
    if (retentionMs !== undefined) claimed.push('ghosts');
    return [...new Set([...propertiesWhere(({ isSuggested }) => isSuggested), ...claimed])]
      .flatMap((name) => this.claim(name) ?? [])
      .map(({ name, missing }) => {
        const [declaration = 'an entry in claims'] =
          Object.entries(GUARANTEE_CHECKS).find(([, [first]]) => first === name) ?? [];
        return { name, missing: missing ?? (claimed.includes(name) ? undefined : declaration) };
      });
  }

  get metrics(): Support[] {
    return METRICS.flatMap((spec) => this.metric(spec) ?? []);
  }

  #missingFor(alternatives: readonly string[]): string | undefined {
    if (alternatives.length === 0) return undefined;
    // Views are read whatever the workloads are.
    const declared = alternatives.filter((name) => name === 'membership' || this.#system.workloads.includes(name));
    if (declared.length === 0) return `'${alternatives[0]}' in workloads`;
    const unmet = declared
      .filter(isAdapterWorkload)
      .map((name) => WORKLOAD_NEEDS[name].find((need) => !this.#has(need)));
    if (unmet.includes(undefined)) return undefined;
    return `${unmet[0] === 'deliveries' ? 'onDelivery() or ' : ''}${unmet[0]}() in the client`;
  }

  #has(need: Need): boolean {
    if (need === 'view') return this.#system.role !== 'dissemination';
    this.#methods ??= clientMethodsOf(this.#system);
    return need === 'deliveries' ? reportsDeliveries(this.#methods) : this.#methods.has(need);
  }
}
