/** Pooling the instances of a Go library does not change histories. The example library needs no downloads. */
// @module-tag slow
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { beforeAll, describe, expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import type { ProgramProtocol } from '../../../harness/clusters/sim/program-environment.ts';
import { createOpenSim } from '../../../harness/clusters/sim/sim.ts';
import { makePlan } from '../../../harness/plan/make-plan.ts';
import { runPlan } from '../../../harness/run/run-plan.ts';
import { requestOf } from '../../../harness/test/e2e/scenario.testkit.ts';
import { checkers, workloads } from '../../../workloads/registry.ts';
import { readProgram } from '../../sandbox/load-program.ts';
import { Guest } from '../../sandbox/wasm/guest.ts';
import { type PreparedModule, prepare } from '../../sandbox/wasm/prepare.ts';
import { createLibrary, type Library } from '../libraries/library.ts';

const PROGRAM = fileURLToPath(new URL('../../../examples/libraries/heartbeats', import.meta.url));
const hasGo = spawnSync('go', ['version']).status === 0;

const duration = (ms: number) => ({ default: ms, unit: 'ms', doc: 'A time.', source: 'own', min: 1, max: ms }) as const;

const HEARTBEATS: Library<{ intervalMs: number; silenceMs: number }> = {
  name: 'heartbeats',
  summary: 'the example library',
  source: 'own',
  role: 'membership',
  workloads: ['membership'],
  settings: { intervalMs: duration(100), silenceMs: duration(1000) },
  converges: true,
  claims: [],
  bounds: () => ({ detectionMs: 2000, convergenceMs: 3000 }),
};

/** Returns the library as a protocol, and a list that collects the instance used by each boot. */
function load(bytes: Uint8Array, isPooled: boolean) {
  const prepared = prepare(bytes, PROGRAM);
  const instances: object[] = [];
  const acquire: PreparedModule['acquire'] = (resolve) => {
    const lease = prepared.acquire(resolve);
    instances.push(lease.exports);
    return isPooled ? lease : { exports: lease.exports };
  };
  const protocol = createLibrary(HEARTBEATS, () => (machine) => new Guest({ ...prepared, acquire }, machine));
  return { protocol, instances };
}

function restartPlan(protocol: ProgramProtocol, seed: string): Plan {
  const spec = { protocols: [protocol.name], nodes: 5, timeMs: 12_000, faultEveryMs: 4000, faultForMs: 1500 };
  const request = requestOf(seed, { kill: 'minority', loss: '0.1' }, spec);
  return makePlan(request, { protocols: [protocol], workloads: [...workloads.values()] });
}

/** The run yields to the event loop every 100 events, so concurrent runs interleave. */
async function historyHash(protocol: ProgramProtocol, plan: Plan): Promise<string> {
  const protocols = new Map([[protocol.name, protocol]]);
  const hash = createHash('sha256');
  await runPlan({
    plan,
    cluster: 'sim',
    open(options) {
      const sim = createOpenSim(protocols)(options);
      const run = async (): Promise<void> => {
        while (!sim.runSome(100)) await setImmediate();
      };
      return Object.assign(sim, { run });
    },
    deps: { protocols, checkers },
    record: (line) => void hash.update(JSON.stringify(line)),
  });
  return hash.digest('hex');
}

describe.skipIf(!hasGo)('a Go library on reused instances (needs go)', () => {
  let bytes: Uint8Array;
  let plans: readonly Plan[];
  const expected: string[] = [];

  beforeAll(async () => {
    bytes = readProgram(PROGRAM);
    const { protocol, instances } = load(bytes, false);
    plans = ['a', 'b', 'c'].map((seed) => restartPlan(protocol, seed));
    for (const plan of plans) expected.push(await historyHash(protocol, plan));
    expect(new Set(instances).size).toBe(instances.length);
    expect(new Set(expected).size).toBe(plans.length);
  });

  it('gives the same histories in consecutive runs, with one instance per member', async () => {
    const { protocol, instances } = load(bytes, true);
    const hashes: string[] = [];
    for (const plan of plans) hashes.push(await historyHash(protocol, plan));
    expect(hashes).toEqual(expected);
    expect(instances.length).toBeGreaterThan(5 * plans.length);
    expect(new Set(instances).size).toBe(5);
  });

  it('gives the same histories in concurrent runs', async () => {
    const { protocol, instances } = load(bytes, true);
    expect(await Promise.all(plans.map((plan) => historyHash(protocol, plan)))).toEqual(expected);
    // More instances than one run needs: the runs overlapped.
    expect(new Set(instances).size).toBeGreaterThan(5);
    expect(new Set(instances).size).toBeLessThan(instances.length);
  });
});
