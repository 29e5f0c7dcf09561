/** The subject of an upgrade between two sets of protocols. */

import { resolve } from 'node:path';
import { UserError } from '../../../util/errors.ts';
import { isGoProtocol } from '../../clusters/sim/program-environment.ts';
import { createProtocolSet, customProtocolsIn, type ProtocolSet } from '../protocol-registry.ts';
import { withNewVersion } from './new-build.ts';
import { protocolSubject } from './protocols.ts';
import { sharedWorkloads } from './shared-workloads.ts';
import type { Subject } from './subject.ts';

const customNamesIn = ({ byName }: ProtocolSet): string[] => customProtocolsIn(byName).map(({ name }) => name);

/** Throws a UserError. */
export function pairProtocols(old: ProtocolSet, next: ProtocolSet): Subject {
  const [oldNames, newNames] = [customNamesIn(old), customNamesIn(next)];
  if (oldNames.toSorted().join() !== newNames.toSorted().join()) {
    const given = [oldNames, newNames].map((names) => names.join(', ') || 'none').join(' and ');
    throw new UserError('the two versions have different custom protocols', given, 'give them the same names');
  }
  const byName = new Map(old.byName);
  for (const [name, protocol] of old.byName) {
    const other = next.byName.get(name) ?? protocol;
    if (oldNames.includes(name) || (other !== protocol && isGoProtocol(protocol)))
      byName.set(name, { ...withNewVersion(protocol, other), ...sharedWorkloads(protocol, other) });
  }
  const newFiles = oldNames.map((name) => resolve(next.sources.files[newNames.indexOf(name)] ?? ''));
  const subject = protocolSubject(createProtocolSet(byName, { ...old.sources, newFiles }));
  const parts = [newFiles, next.sources.builds?.binary ?? []].flat();
  return { ...subject, flags: [...subject.flags, ...parts.flatMap((part) => ['--upgrade-to', part])] };
}
