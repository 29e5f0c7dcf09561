/** Names the Go programs that a search runs. */

import type { ProtocolSet } from '../../../harness/app/protocol-registry.ts';
import { wrapped } from '../../../harness/app/text/terminal-text.ts';
import { goProtocolsAmong } from '../../../harness/clusters/sim/program-environment.ts';
import { partText } from '../../../reports/summary/build.ts';
import { servicePart } from '../../go/subject/service-part.ts';
import type { SearchedBuilds } from '../explore-file.ts';
import type { TrialSpace } from '../generate/trial-space.ts';
import { SystemTrials } from './systems/system-trials.ts';

const LABELS = { tested: 'build', upgradeTo: 'upgrade to', against: 'against' } as const;
const ROLES = Object.keys(LABELS) as (keyof SearchedBuilds)[];

/** Resolves to undefined if the subject is no Go program. */
export async function searchedBuilds(space: TrialSpace, protocols: ProtocolSet): Promise<SearchedBuilds | undefined> {
  const sources = Object.entries(await sourcesOf(space, protocols));
  const parts = [];
  for (const [role, source] of sources) if (source !== undefined) parts.push([role, await servicePart(source)]);
  return parts.length === 0 ? undefined : Object.fromEntries(parts);
}

async function sourcesOf({ system, protocols }: TrialSpace, { byName }: ProtocolSet) {
  if (system !== undefined) {
    const { builds } = (await SystemTrials.load(system)).subject;
    return { tested: builds?.go, upgradeTo: builds?.newGo };
  }
  const [protocol] = goProtocolsAmong(protocols, byName);
  return { tested: protocol?.programSource(), upgradeTo: protocol?.newVersion?.programSource() };
}

export function searchedBuildLines(builds: SearchedBuilds = {}): string[] {
  return ROLES.flatMap((role) =>
    builds[role] === undefined ? [] : wrapped(`${LABELS[role]}: `, partText(builds[role])),
  );
}
