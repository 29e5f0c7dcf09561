/** Simulated histories, which a test may edit before it has them checked. */
import type { HistoryLine } from '../../../domain/model/history.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { executedPlan } from '../../../domain/model/plans/executed-plan.ts';
import type { AnyDeclaration, AnyProtocol } from '../../../impl/protocol.ts';
import { completeAdapter } from '../../adapters/custom-adapter.ts';
import { parseSteps } from '../../app/options/steps/parse-steps.ts';
import { ANALYZER_DEPENDENCIES, PLAN_CATALOG } from '../../app/registry.testkit.ts';
import { makePlan } from '../../plan/make-plan.ts';
import { createAnalyzer } from '../../run/analyzer.ts';
import { requestOf, runOnSim } from '../e2e/scenario.testkit.ts';
import type { CheckedRun } from './compare.testkit.ts';

export interface History {
  readonly plan: Plan;
  readonly lines: readonly HistoryLine[];
  readonly subject: AnyDeclaration;
  readonly cluster: string;
}

const DETECTOR: AnyProtocol = (await import(new URL('../calibration/exact-detector.mjs', import.meta.url).href))
  .default;

const ADAPTER = completeAdapter(
  {
    name: DETECTOR.name,
    program: 'server',
    command: () => ({ args: [] }),
    connect: () => ({ view: async () => ({}), close() {} }),
    bounds: () => ({ detectionMs: 4000, convergenceMs: 5000 }),
  },
  'adapter.mjs',
);

/** `name` is that of a built-in protocol, or `adapter` for a heartbeat service as a user's adapter would show it. */
export function simulate(name: string, seed: string, nodes: number, steps: unknown): History {
  const protocols = [...PLAN_CATALOG.protocols, DETECTOR];
  const subject = protocols.find((protocol) => protocol.name === name) ?? DETECTOR;
  const overrides = subject === DETECTOR ? [{ protocol: subject.name, key: 'beatMs', text: '500' }] : [];
  const options = { nodes, protocols: [subject.name], workloads: ['membership'], ratePerSecond: 0.2, overrides };
  const plan = makePlan(requestOf(seed, {}, { ...options, steps: parseSteps(steps) }), { ...PLAN_CATALOG, protocols });
  const lines: HistoryLine[] = [];
  runOnSim(plan, { swap: { [subject.name]: subject }, useSwappedClaims: true, record: (line) => lines.push(line) });
  if (name !== 'adapter') return { plan, lines, subject, cluster: 'sim' };
  const channels = plan.channels.map((channel) => ({ ...channel, system: true as const }));
  return { plan: { ...plan, channels }, lines: lines.flatMap(asPolled), subject: ADAPTER, cluster: 'netns' };
}

/** The driver reports the launch of a process, and knows neither lives nor incarnations. */
function asPolled(line: HistoryLine): HistoryLine[] {
  if (line.type === 'member' && line.event === 'up')
    return [{ type: 'process', time: line.time, member: line.member, life: line.life, event: 'start' }, line];
  return [line.type === 'observe' && line.kind === 'status' ? { ...line, subjectLife: 0 } : line];
}

export function check({ plan, lines, subject, cluster }: History): CheckedRun {
  const dependencies = { ...ANALYZER_DEPENDENCIES, protocols: [subject] };
  const analyzer = createAnalyzer(executedPlan(plan, lines), cluster, dependencies);
  for (const line of lines) analyzer.line(line);
  return { ...analyzer.end(), plan, lines, channels: analyzer.context.channels };
}
