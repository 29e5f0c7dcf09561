/**
 * `npm run -s tool -- histories 200` runs that many random plans in the simulator and prints hashes of each plan, its
 * analysis and its history, to compare two versions of hearsay or two processes. Optional arguments: the order (`up` or
 * `down`), and `leak` to make the protocols read the wall clock.
 */
import { createHash } from 'node:crypto';
import type { Plan } from '../domain/model/plan.ts';
import { generateTrial } from '../extensions/search/generate/generate-trial.ts';
import { PLAN_CATALOG } from '../harness/app/registry.testkit.ts';
import { measureOnSim } from '../harness/test/e2e/scenario.testkit.ts';
import type { AnyProtocol } from '../impl/protocol.ts';
import { protocols } from '../impl/registry.ts';
import { SUITE } from '../impl/suite.ts';
import { NEMESES } from '../nemesis/registry.ts';

/** Makes a protocol nondeterministic: its timer delays depend on the wall clock. */
function withClockLeak(protocol: AnyProtocol): AnyProtocol {
  return {
    ...protocol,
    handle(state, event, ctx) {
      const setTimer: typeof ctx.setTimer = (delayMs, timer) => ctx.setTimer(delayMs + (Date.now() % 7) / 10, timer);
      protocol.handle(state, event, { ...ctx, setTimer });
    },
  };
}

const [count = '0', order = 'up', leak = ''] = process.argv.slice(2);
/** The default suite of protocols, then each protocol alone. */
const PROTOCOL_SETS = [SUITE, ...[...protocols.keys()].map((name) => [name])];
const swap: Readonly<Record<string, AnyProtocol>> =
  leak === 'leak' ? Object.fromEntries([...protocols].map(([name, protocol]) => [name, withClockLeak(protocol)])) : {};
const trials = Array.from({ length: Number(count) }, (_, trial) => trial);
if (order === 'down') trials.reverse();
const hashOf = (data: unknown): string => createHash('sha256').update(JSON.stringify(data)).digest('hex').slice(0, 16);
for (const trial of trials) {
  const names = PROTOCOL_SETS[trial % PROTOCOL_SETS.length] ?? SUITE;
  // Every 16th plan is large, to cover code that depends on the cluster size.
  const nodes: readonly [number, number] = trial % 16 === 15 ? [20, 30] : [4, 7];
  const space = { protocols: names, nodes, timeMs: [3000, 10_000], settings: 'drawn' } as const;
  const plan = generateTrial(space, `hash-${trial}`, PLAN_CATALOG, NEMESES);
  process.stdout.write(`${trial} ${names.join(',')} ${plan === undefined ? 'impossible' : hashesOf(plan)}\n`);
}

function hashesOf(plan: Plan): string {
  const { hash, properties, metrics } = measureOnSim(plan, { swap });
  return `plan ${hashOf(plan)} judged ${hashOf([properties, metrics])} history ${hash}`;
}
