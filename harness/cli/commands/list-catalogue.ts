import { METRICS } from '../../../domain/facts/metrics/catalogue.ts';
import { maskSettings } from '../../../domain/model/plans/masked-settings.ts';
import { definitionOf } from '../../../domain/model/properties/catalogue.ts';
import { systemAmong } from '../../../domain/model/support/subject-support.ts';
import { FLOOD_PER_SECOND, flood } from '../../../impl/primitives/byzantine.ts';
import { type AnyDeclaration, settingsOf } from '../../../impl/protocol.ts';
import { SUITE } from '../../../impl/suite.ts';
import { COPY_BEHAVIOURS } from '../../../nemesis/copies.ts';
import { CLI_NEMESES } from '../../../nemesis/registry.ts';
import { unknownName } from '../../../util/errors.ts';
import { checkedProperties } from '../../../workloads/registry.ts';
import { scenarios } from '../../../workloads/scenarios/registry.ts';
import { DECLARATIONS } from '../../app/declaration-points.ts';
import type { ProtocolSet } from '../../app/protocol-registry.ts';
import { describeSetting } from '../../plan/check-settings.ts';
import { defaultWindowOf } from '../../plan/fault-windows.ts';

/** Cluster sizes for which the tolerated number of Byzantine members is shown. */
const LIST_SIZES = [4, 7, 10, 13] as const;

export type Catalogue = ReturnType<typeof describeCatalogue>;
export type ProtocolEntry = Catalogue['protocols'][number];

function describeDeclaration(protocol: AnyDeclaration) {
  return {
    name: protocol.name,
    summary: protocol.summary,
    source: protocol.source,
    role: protocol.role,
    workloads: protocol.workloads,
    memberRoles: protocol.memberRoles,
    operatorSteps: Object.entries(protocol.operatorSteps ?? {}).map(([step, { summary }]) => ({ step, summary })),
    byzantineBehaviours: systemAmong([protocol])
      ? [...COPY_BEHAVIOURS]
      : Object.keys(protocol.byzantineBehaviours ?? {}),
    floodPerSecondAndPeer: protocol.byzantineBehaviours?.flood === flood ? FLOOD_PER_SECOND : undefined,
    tolerates: (protocol.tolerates ?? []).map(({ behaviours, properties, statement, byzantineMembers }) => ({
      behaviours,
      properties,
      statement,
      byzantineMembers: LIST_SIZES.map((n) => ({
        n,
        most: byzantineMembers(settingsOf(protocol.settings, 'default'), n),
        mostSigned: byzantineMembers({ ...settingsOf<object>(protocol.settings, 'default'), signed: true }, n),
      })),
    })),
    claims: protocol.claims.map(({ property, strength, statement, source }) => ({
      property,
      strength,
      statement,
      source,
    })),
    settings: Object.entries(protocol.settings).map(([name, setting]) => ({
      name,
      ...maskSettings({ default: setting.default, quick: setting.quick ?? setting.default }),
      unit: setting.unit,
      accepts: describeSetting(setting),
      doc: setting.doc,
      source: setting.source,
    })),
  };
}

export function describeCatalogue({ catalog }: ProtocolSet, adapters: readonly AnyDeclaration[] = []) {
  const protocols = catalog.protocols.map(describeDeclaration);
  const builtin = DECLARATIONS.loaded.flat().filter(({ name }) => adapters.every((adapter) => adapter.name !== name));
  const systemEntries = [...builtin, ...adapters].map(describeDeclaration);
  const workloads = catalog.workloads.map(({ name, summary, operations }) => ({
    name,
    summary,
    operations,
    properties: checkedProperties.filter((property) => definitionOf(property).workloads?.includes(name)),
  }));
  const faults = CLI_NEMESES.map((nemesis) => {
    const { type, flag, doc, family, heal, forSystem } = nemesis;
    return {
      type,
      flag,
      doc,
      family,
      heal,
      defaultWindow: defaultWindowOf(nemesis),
      systemWindow: forSystem?.defaultWindow,
    };
  });
  const properties = checkedProperties.map((name) => ({
    name,
    doc: definitionOf(name).doc,
    forms: Object.entries(definitionOf(name).forms).map(([form, meaning]) => ({ name: form, doc: meaning })),
    workloads: workloads.filter((workload) => workload.properties.includes(name)).map((workload) => workload.name),
    claimedBy: [...protocols, ...systemEntries]
      .filter(({ claims }) => claims.some((claim) => claim.property === name && claim.strength !== 'none'))
      .map((protocol) => protocol.name),
  }));
  const presets = [...scenarios.values()].map(({ name, summary, nodes, timeMs, protocols }) => ({
    name,
    summary,
    nodes,
    timeMs,
    protocols,
  }));
  return {
    suite: SUITE,
    protocols,
    systems: systemEntries,
    workloads,
    scenarios: presets,
    faults,
    properties,
    metrics: METRICS,
  };
}

export const KINDS = ['protocols', 'systems', 'workloads', 'scenarios', 'faults', 'properties', 'metrics'] as const;
export type Kind = (typeof KINDS)[number];

/**
 * Returns the entries with the given names or of the given kinds, or all if none is given. Throws a UserError for an
 * unknown name.
 */
export function filterCatalogue(catalogue: Catalogue, names: readonly string[]): Catalogue {
  if (names.length === 0) return catalogue;
  const nameOf = (entry: Catalogue[Kind][number]): string => ('type' in entry ? entry.type : entry.name);
  const known = KINDS.flatMap((kind) => [kind, ...catalogue[kind].map(nameOf)]);
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined) throw unknownName('unknown name', unknown, known, 'see all names with: hearsay list');
  const picked = KINDS.map((kind) => [
    kind,
    catalogue[kind].filter((entry) => names.includes(kind) || names.includes(nameOf(entry))),
  ]);
  return { ...catalogue, ...Object.fromEntries(picked) };
}
