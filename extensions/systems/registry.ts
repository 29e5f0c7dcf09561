/** The real systems that hearsay has adapters for. */
import type { AnySystem } from '../../domain/model/system.ts';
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
