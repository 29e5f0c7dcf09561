/** The caveats that protocols declare, for commands whose output has no run summary. */
import type { ProtocolSet } from '../app/protocol-registry.ts';
import type { Plan } from '../model/plan.ts';
import { wrapped } from './terminal-text.ts';

export function caveatLines(names: readonly string[], { byName }: ProtocolSet): string[] {
  return names.flatMap((name) => byName.get(name)?.caveat ?? []).flatMap((text) => wrapped('note: ', text));
}

/** Returns the caveats of a plan's protocols, with a line break after each line. */
export function caveatText({ channels }: Plan, protocols: ProtocolSet): string {
  const names = channels.filter(({ system }) => system !== true).map(({ protocol }) => protocol);
  return caveatLines(names, protocols)
    .map((line) => `${line}\n`)
    .join('');
}
