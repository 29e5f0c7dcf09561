/**
 * Connections, lookups of seeds, addresses, leaves and refusals, as a library sees them through examples/libraries/sim.
 */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import type { HistoryLine } from '../../../domain/model/history.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { createOpenSim } from '../../../harness/clusters/sim/sim.ts';
import { makePlan } from '../../../harness/plan/make-plan.ts';
import { runPlanSync } from '../../../harness/run/run-plan.ts';
import { type FaultFlags, requestOf } from '../../../harness/test/e2e/scenario.testkit.ts';
import { checkers, workloads } from '../../../workloads/registry.ts';
import { loadProgram, readProgram } from '../../sandbox/load-program.ts';
import { createLibrary } from '../libraries/library.ts';

const PROGRAM = fileURLToPath(new URL('../../../harness/test/e2e/go-library', import.meta.url));

const greeter = createLibrary(
  {
    name: 'greeter',
    summary: 'each member connects to its first seed',
    source: 'own',
    role: 'membership',
    workloads: ['membership'],
    settings: {},
    converges: true,
    hasAddresses: true,
    operatorSteps: { prune: { summary: 'is refused', sentTo: 'peer' } },
    claims: [],
    bounds: () => ({ detectionMs: 1000, convergenceMs: 1000 }),
  },
  () => loadProgram(readProgram(PROGRAM), PROGRAM),
);

function planWith(faults: FaultFlags): Plan {
  const request = requestOf('sim', faults, { protocols: [greeter.name], nodes: 3, timeMs: 12_000 });
  return makePlan(request, { protocols: [greeter], workloads: [...workloads.values()] });
}

/** Returns the history, and n1's log without consecutive repeats. n1's first seed is n2. */
function run(plan: Plan) {
  const protocols = new Map([[greeter.name, greeter]]);
  const log: string[] = [];
  const lines: HistoryLine[] = [];
  const createLogger = () => (member: string, text: string) => {
    if (member === 'n1' && text !== log.at(-1)) log.push(text);
  };
  const open = createOpenSim(protocols, { createLogger });
  runPlanSync({ plan, cluster: 'sim', open, deps: { protocols, checkers }, record: (line) => void lines.push(line) });
  return { log, lines };
}

const greetingFrom = (host: number): string => `198.18.0.${host}:7946 greets n1 at 198.18.0.0:7946`;
const GREETING = greetingFrom(1);

describe.skipIf(spawnSync('go', ['version']).status !== 0)('package sim (needs go)', () => {
  it.each<[FaultFlags, string]>([
    [{ kill: 'n2' }, 'connection refused'],
    [{ pause: 'n2' }, 'read tcp 198.18.0.1:7946: i/o timeout'],
    [{ loss: '1' }, 'dial tcp 198.18.0.1:7946: i/o timeout'],
    [{ discovery: 'empty' }, 'no seeds: <nil>'],
    [{ discovery: 'failing' }, 'no seeds: the lookup of the seeds failed'],
    [{ discovery: 'late=1s' }, 'seeds after 1s'],
  ])('with %j a member gets "%s", and connects after the fault', (faults, result) => {
    const { log } = run(planWith(faults));
    expect(log).toContain(result);
    expect(log.at(-1)).toBe(GREETING);
  });

  it('follows a member to its new address', () => {
    const { log } = run(planWith({ replace: 'n2' }));
    expect([log[0], log.at(-1)]).toEqual([GREETING, greetingFrom(3)]);
  });

  it('tells a member to leave', () => {
    const faults = [{ id: 'leave', type: 'leave', targets: ['n1'], rejoin: false, atMs: 3000, untilMs: 4000 }] as const;
    expect(run({ ...planWith({}), faults }).log).toContain('leaves');
  });

  it('responds to clients, and refuses an operator step', () => {
    const { lines } = run(planWith({ operator: 'prune' }));
    expect(lines).toContainEqual(expect.objectContaining({ type: 'ok', member: 'n2', value: 'n2' }));
    expect(JSON.stringify(lines)).toContain('cannot prune');
  });
});
