/** Turns a playground scenario into a plan and simulates it. Runs in the page's worker, but needs no browser. */

import type { HistoryLine } from '../../domain/model/history.ts';
import type { Plan } from '../../domain/model/plan.ts';
import { exitCode } from '../../domain/model/results/exit-code.ts';
import { combineVerdicts } from '../../domain/model/verdict.ts';
import { createOpenSim } from '../../harness/clusters/sim/sim.ts';
import { checkPlan } from '../../harness/plan/check-plan.ts';
import { LARGE_POLL_EVERY_MS, makePlan, withDeadline } from '../../harness/plan/make-plan.ts';
import { runPlanSync } from '../../harness/run/run-plan.ts';
import { HistoryHash } from '../../harness/run/store/history-hash.ts';
import { rumor } from '../../impl/rumor/rumor.ts';
import { swim } from '../../impl/swim/swim.ts';
import { textbookSwim } from '../../impl/textbook/swim.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import { at } from '../../reports/circle/at.ts';
import { positionsOf, sidesOf } from '../../reports/circle/circle.ts';
import { broadcast } from '../../workloads/broadcast.ts';
import { membership } from '../../workloads/membership.ts';
import { PLAYGROUND_CHECKERS } from './checkers.ts';
import { intervalOfAction } from './view/fault-labels.ts';
import { Recorder } from './view/recorder.ts';
import type { Recording } from './view/recording.ts';
import { CLOCK_SKEW_MS, type ScenarioSpec, type UserAction } from './view/scenario-spec.ts';

/** The protocols that the playground can show. Importing others would only enlarge the bundle. */
export const PLAYGROUND_PROTOCOLS = [swim, rumor, textbookSwim];
const PROTOCOLS = new Map(PLAYGROUND_PROTOCOLS.map((protocol) => [protocol.name, protocol]));
const CATALOG = { protocols: PLAYGROUND_PROTOCOLS, workloads: [broadcast, membership] };

/** Larger clusters start formed: simulating all joins within one second would take longer than the rest of the run. */
const MAX_JOINING = 100;

/** Builds the scenario's plan, which the CLI can run too. Throws a UserError if it is invalid. */
export function planOf(spec: ScenarioSpec): Plan {
  const { protocol, nodes, seed, timeMs, latencyMs } = spec;
  const overrides = Object.entries(spec.settings).map(([key, value]) => ({ protocol, key, text: String(value) }));
  const base = makePlan(
    { seed, nodes, timeMs, protocols: [protocol], profile: 'quick', overrides, faults: [] },
    CATALOG,
  );
  const members = base.members.map(({ name }) => name);
  // Send a single rumor, so that its dissemination is visible.
  const operations =
    protocol === 'rumor' ? base.operations.slice(0, 1).map((one) => ({ ...one, atMs: 400 })) : base.operations;
  const isLarge = nodes > MAX_JOINING && PROTOCOLS.get(protocol)?.startsFormed === true;
  const start = { hasFormed: true, closing: { ...base.closing, pollEveryMs: LARGE_POLL_EVERY_MS } } as const;
  const network = { latencyMs, jitterMs: latencyMs };
  const draft = { ...base, ...(isLarge && start), operations, faults: faultsOf(spec, members), network };
  const plan = withDeadline(draft, CATALOG.protocols);
  checkPlan(plan, CATALOG, 'this page');
  return plan;
}

function faultsOf({ nodes, timeMs, lossPercent, actions }: ScenarioSpec, members: readonly string[]): PlannedFault[] {
  const positions = positionsOf(nodes);
  const faults = actions.flatMap((action) => faultOf(action, members, positions));
  if (lossPercent === 0) return faults;
  const probability = lossPercent / 100;
  return [{ type: 'loss', id: 'loss', atMs: 0, untilMs: timeMs, links: 'all', probability }, ...faults];
}

/**
 * Converts a user action to a fault (`cut` is a partition, `lie` a false accusation). Its ID seeds the fault's random
 * choices, so it must not change when other actions are added or removed.
 */
function faultOf(
  action: UserAction,
  members: readonly string[],
  positions: ReturnType<typeof positionsOf>,
): PlannedFault[] {
  const window = { atMs: action.atMs, untilMs: action.untilMs };
  if (action.type === 'cut') {
    const [from, to] = sidesOf(action, positions).map((side) => side.map((index) => at(members, index)));
    // After the cluster shrinks, one side of a partition may be empty.
    if (from === undefined || to === undefined || from.length * to.length === 0) return [];
    const forward = { from, to };
    const cuts = action.oneWay ? [forward] : [forward, { from: to, to: from }];
    return [{ type: 'partition', id: `cut-${action.atMs}`, ...window, shape: 'chosen', cuts }];
  }
  const name = at(members, action.member);
  const fault = { id: `${action.type}-${name}-${action.atMs}`, ...window, targets: [name] };
  if (action.type === 'lie') return [{ type: 'byzantine', ...fault, channel: 'swim', behaviour: 'accuse' }];
  if (action.type === 'clock') return [{ type: 'clock-skew', ...fault, skewMs: CLOCK_SKEW_MS }];
  return [action.type === 'kill' ? { type: 'kill', ...fault, restart: 'with-state' } : { type: 'pause', ...fault }];
}

/** Progress is reported every this many history lines. */
const LINES_PER_PROGRESS = 2000;
/** For a large run, a partial recording is sent after each such interval of virtual time. */
const PARTIAL_EVERY_MS = 500;
/** In multiples of the latency: messages younger than this may still be in flight. */
const IN_FLIGHT_LATENCIES = 2;

/** Larger clusters are not hashed: hashing their history would take as long as the run. */
const MAX_HASHED_MEMBERS = 60;

const TITLES = { swim: 'SWIM', 'textbook/swim': 'Textbook SWIM', rumor: 'Rumour mongering' } as const;

/** `fraction` is the progress through the load phase. `partial` is the recording so far. */
export type SimulationProgress = (fraction: number, partial?: Recording) => void;

export function simulate(spec: ScenarioSpec, progress?: SimulationProgress): Recording {
  const run = simulateOne(spec, [], progress);
  if (spec.beside === undefined) return run;
  // Pass on the message kinds, so that each has the same colour in both runs.
  const other = simulateOne({ ...spec, protocol: spec.beside }, run.kinds);
  return {
    ...run,
    kinds: other.kinds,
    comparison: { run: other, titles: [TITLES[spec.protocol], TITLES[spec.beside]] },
  };
}

function simulateOne(spec: ScenarioSpec, kinds: readonly string[], progress?: SimulationProgress): Recording {
  const plan = planOf(spec);
  const members = plan.members.map(({ name }) => name);
  const tracksRumor = spec.protocol === 'rumor';
  const recorder = new Recorder(members, { tracksRumor, hasFormed: plan.hasFormed, kinds });
  const recording = (): Recording => ({
    ...recorder.columns(spec.timeMs, 6 * spec.latencyMs),
    members,
    tracksRumor,
    loadMs: spec.timeMs,
    latencyMs: spec.latencyMs,
    faults: spec.actions.map((action) => intervalOfAction(action, positionsOf(spec.nodes), spec.timeMs)),
    scenario: spec,
    settings: at(plan.channels, 0).settings,
  });
  const hash = spec.nodes <= MAX_HASHED_MEMBERS ? new HistoryHash() : undefined;
  let [lines, lastSentMs] = [0, 0];
  const record = (line: HistoryLine): void => {
    recorder.line(line);
    hash?.add(line, JSON.stringify(line));
    if (progress === undefined || !('time' in line)) return;
    const ms = line.time / 1e6;
    const fraction = Math.min(1, ms / spec.timeMs);
    if (plan.hasFormed && ms >= lastSentMs + PARTIAL_EVERY_MS && ms < spec.timeMs + PARTIAL_EVERY_MS) {
      lastSentMs = ms;
      progress(fraction, { ...recording(), readyMs: ms - IN_FLIGHT_LATENCIES * spec.latencyMs });
    } else if (++lines % LINES_PER_PROGRESS === 0) progress(fraction);
  };
  const open = createOpenSim(PROTOCOLS, { tap: recorder });
  const deps = { protocols: PROTOCOLS, checkers: PLAYGROUND_CHECKERS };
  const { interrupted: _, ...analysis } = runPlanSync({ plan, cluster: 'sim', open, deps, record });
  const verdict = combineVerdicts(analysis.properties);
  const slos = { slos: [], slosLeftOut: [] };
  return {
    ...recording(),
    analysis: {
      ...analysis,
      ...slos,
      verdict,
      exitCode: exitCode(verdict, slos),
      seed: spec.seed,
      cluster: 'sim',
      historyHash: hash?.end() ?? '',
    },
  };
}
