/** Go protocols that run another checkout or version than the declared one. */

import type { Upgradable } from '../../../domain/model/plans/upgrade.ts';
import { type GoProtocol, goProtocolsAmong, isGoProtocol } from '../../../harness/clusters/sim/program-environment.ts';
import type { ProtocolBuilds } from '../../../harness/subjects/protocol-sources.ts';
import type { AnyProtocol } from '../../../impl/protocol.ts';
import { UserError } from '../../../util/errors.ts';
import { otherSource } from './build/other-source.ts';

/** Equal builds share one loaded program. Throws a UserError that names `flag`. */
export function withBuild(protocol: AnyProtocol, given: string, flag = '--binary'): GoProtocol {
  if (!isGoProtocol(protocol))
    throw new UserError(`${flag} needs a Go protocol`, protocol.name, 'use one such as --protocol memberlist');
  return protocol.builtFrom(otherSource(protocol.programSource(), given, flag));
}

export function withBuilds(
  byName: ReadonlyMap<string, AnyProtocol>,
  { protocols, binary, upgradeTo }: ProtocolBuilds = { protocols: [] },
): ReadonlyMap<string, AnyProtocol> {
  const built = new Map<string, Upgradable<AnyProtocol>>(byName);
  for (const protocol of goProtocolsAmong(protocols, byName)) {
    const old = binary === undefined ? protocol : withBuild(protocol, binary);
    const newVersion = upgradeTo === undefined ? undefined : withBuild(old, upgradeTo, '--upgrade-to');
    built.set(protocol.name, newVersion === undefined ? old : { ...old, newVersion });
  }
  return built;
}
