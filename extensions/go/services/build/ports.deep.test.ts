// @module-tag slow
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { createOpenSim } from '../../../../harness/clusters/sim/sim.ts';
import { makePlan } from '../../../../harness/plan/make-plan.ts';
import { runPlanSync } from '../../../../harness/run/run-plan.ts';
import { rerunIfStalled } from '../../../../harness/subjects/watchdog/watchdog.ts';
import { requestOf } from '../../../../harness/test/e2e/scenario.testkit.ts';
import { checkers, workloads } from '../../../../workloads/registry.ts';
import { bareService } from '../bare-service.testkit.ts';
import { hasGo } from './go-modules.testkit.ts';

const service = bareService('ported', fileURLToPath(new URL('ported', import.meta.url)));
const protocols = new Map([[service.name, service]]);

it.skipIf(!hasGo).each(['a', 'b', 'c'])(
  'the ports work, and databases keep their data across a host failure (seed %s, needs go)',
  (seed) => {
    const request = requestOf(seed, { 'host-failure': 'n1' }, { protocols: [service.name], nodes: 2, timeMs: 10_000 });
    const plan = makePlan(request, { protocols: [service], workloads: [...workloads.values()] });
    const lines = rerunIfStalled(() => {
      let text = '';
      const log = (member: string, more: string): void => {
        if (member === 'n1') text += more;
      };
      const open = createOpenSim(protocols, { createLogger: () => log });
      runPlanSync({ plan, cluster: 'sim', open, deps: { protocols, checkers }, record: () => {} });
      return text.trim().split('\n');
    });
    expect(lines).toEqual([
      'bbolt 5, bolt 1, leveldb 1, terminal false, mmap refused true, address 10.0.0.1',
      'bbolt 10, bolt 2, leveldb 2, terminal false, mmap refused true, address 10.0.0.1',
    ]);
  },
);
