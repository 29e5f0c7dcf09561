/** The real systems that hearsay can run unmodified: built-in adapters, and the loading of custom ones. */
import { existsSync } from 'node:fs';
import { completeAdapter } from '../../harness/adapters/custom-adapter.ts';
import { isAdapterPath } from '../../harness/app/subjects/builtin-systems.ts';
import { UserError, unknownName } from '../../harness/model/errors.ts';
import type { AnySystem } from '../../harness/model/system.ts';
import { importHint, importModule } from '../../harness/subjects/protocols/import-module.ts';
import { alertmanager } from './adapters/alertmanager/alertmanager.ts';
import { cassandra } from './adapters/cassandra/cassandra.ts';
import { consul } from './adapters/consul/consul.ts';
import { pekko } from './adapters/pekko/pekko.ts';
import { redis } from './adapters/redis/redis.ts';
import { serf } from './adapters/serf/serf.ts';
import { tarantool } from './adapters/tarantool/tarantool.ts';

export const systems: ReadonlyMap<string, AnySystem> = new Map(
  [serf, consul, redis, alertmanager, tarantool, pekko, cassandra].map((system: AnySystem) => [system.name, system]),
);

/** Throws a UserError unless this is a built-in system or has the form of a path. */
export function checkSystemName(nameOrPath: string): void {
  if (!systems.has(nameOrPath) && !isAdapterPath(nameOrPath)) {
    const hint = `use ${[...systems.keys()].join(', ')}, or the path of an adapter, such as ./my-system.mjs`;
    throw unknownName('unknown --system', nameOrPath, [...systems.keys()], hint);
  }
}

/** Loads a built-in system by name, or a module whose default export is an adapter. Rejects with a UserError. */
export async function loadSystem(nameOrPath: string): Promise<AnySystem> {
  const builtin = systems.get(nameOrPath);
  if (builtin !== undefined) return builtin;
  checkSystemName(nameOrPath);
  if (!existsSync(nameOrPath)) {
    const fileHint = 'check the path, or generate an adapter with: hearsay new system my-system';
    throw new UserError('the --system file does not exist', nameOrPath, fileHint);
  }
  if (!/\.[cm]?[jt]s$/.test(nameOrPath)) {
    const fileHint = 'specify a .mjs or .js file, such as ./my-system.mjs';
    throw new UserError('the --system file is not a JavaScript module', nameOrPath, fileHint);
  }
  let loaded: { readonly default?: unknown };
  try {
    loaded = await importModule(nameOrPath);
  } catch (error) {
    const what = `cannot load the adapter (${error instanceof Error ? error.message : error})`;
    throw new UserError(what, nameOrPath, importHint(error));
  }
  return completeAdapter(loaded.default, nameOrPath);
}
