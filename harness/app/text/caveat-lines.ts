/** The caveats of protocols and configurations, for commands whose output has no run summary. */

import type { Plan } from '../../../domain/model/plan.ts';
import { configCaveats } from '../../../domain/model/systems/omitted-keys.ts';
import type { ProtocolSet } from '../protocol-registry.ts';
import { wrapped } from './terminal-text.ts';

export const declaredCaveats = (names: readonly string[], { byName }: ProtocolSet): string[] =>
  names.flatMap((name) => byName.get(name)?.caveat ?? []);

/** Returns the distinct caveats of stored runs or searches. */
export const storedCaveats = (results: readonly { readonly caveats?: readonly string[] | undefined }[]): string[] => [
  ...new Set(results.flatMap(({ caveats = [] }) => caveats)),
];

export const caveatLines = (caveats: readonly string[]): string[] => caveats.flatMap((text) => wrapped('note: ', text));

export function caveatsOfPlan({ channels }: Plan, protocols: ProtocolSet): string[] {
  const names = channels.filter(({ system }) => system !== true).map(({ protocol }) => protocol);
  return [...declaredCaveats(names, protocols), ...channels.flatMap(configCaveats)];
}

/** Returns the caveats of a plan's protocols, with a line break after each line. */
export function caveatText(plan: Plan, protocols: ProtocolSet): string {
  return caveatLines(caveatsOfPlan(plan, protocols))
    .map((line) => `${line}\n`)
    .join('');
}
