/** Go protocols that run another checkout or version than the declared one. */

import { UserError } from '../../../harness/model/errors.ts';
import type { Upgradable } from '../../../harness/model/upgrade.ts';
import type { AnyProtocol } from '../../../impl/protocol.ts';
import { otherSource } from './build/other-source.ts';
import { type GoProtocol, isGoProtocol } from './service-protocol.ts';

/** The values of `--binary` and `--upgrade-to`: a directory, MODULE@VERSION or a version. */
export interface OtherBuilds {
  readonly binary?: string | undefined;
  readonly upgradeTo?: string | undefined;
}

export interface ProtocolBuilds extends OtherBuilds {
  /** The builds apply to the Go protocols among these. */
  readonly protocols: readonly string[];
}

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

export function goProtocolsAmong(
  names: readonly string[],
  byName: ReadonlyMap<string, AnyProtocol>,
): Upgradable<GoProtocol>[] {
  return names.flatMap((name) => byName.get(name) ?? []).filter(isGoProtocol);
}

export const buildFlags = ({ binary, upgradeTo }: OtherBuilds = {}): string[] => [
  ...(binary === undefined ? [] : ['--binary', binary]),
  ...(upgradeTo === undefined ? [] : ['--upgrade-to', upgradeTo]),
];
