/** All scenarios by name: the values that `--scenario NAME` accepts. */
import type { Scenario } from '../../domain/model/plans/scenario.ts';
import { distributedDatabase } from './distributed-database.ts';
import { peerToPeer } from './peer-to-peer.ts';
import { sensors } from './sensors.ts';
import { serviceMesh } from './service-mesh.ts';

/** In the order in which they are listed to users. */
export const scenarios: ReadonlyMap<string, Scenario> = new Map(
  [sensors, peerToPeer, distributedDatabase, serviceMesh].map((scenario) => [scenario.name, scenario]),
);
