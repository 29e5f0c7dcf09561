/** Built-in adapters as fixtures for tests of the core, which imports no extension. */

import type { AnySystem } from '../../../domain/model/system.ts';
import { builtinSystems } from './builtin-systems.ts';

export const systems = builtinSystems();

function systemNamed(name: string): AnySystem {
  const system = systems.get(name);
  if (system === undefined) throw new Error(`no system ${name}`);
  return system;
}

export const [alertmanager, consul, redis, serf] = [
  systemNamed('alertmanager'),
  systemNamed('consul'),
  systemNamed('redis'),
  systemNamed('serf'),
];
