/** Runs a suite without its SLOs, and makes a proposal for each scenario. Upgrades need two builds, and do not run. */

import { addTo } from '../../../../impl/primitives/entries.ts';
import { InterruptedError } from '../../../model/errors.ts';
import type { Plan } from '../../../model/plan.ts';
import { sawNoTcp } from '../../../model/results/no-tcp.ts';
import { EXIT, type RunVerdict } from '../../../model/verdict.ts';
import { withDefaultReadBack } from '../../../plan/read-back.ts';
import { hasVariants, VARIANT_COUNT } from '../../../plan/variants.ts';
import { plural } from '../../../util/format.ts';
import type { PlannedScenario } from '../plan-scenario.ts';
import { runSuite, type SuiteOptions } from '../run-suite.ts';
import type { Scenario, Suite, SuiteResult } from '../suite.ts';
import { type Proposal, propose, proposeShared, unmetSlos } from './propose.ts';
import { candidatesFor, type ProposedSlo } from './propose-slos.ts';

/** A host carries far fewer clusters of containers at once. */
export const MEASURED_RUNS = { processes: 10, containers: 5 } as const;

export interface Measured {
  readonly result: SuiteResult;
  readonly proposals: ReadonlyMap<string, Proposal>;
  /** The thresholds for all scenarios. */
  readonly shared: readonly ProposedSlo[];
}

/** A test must not be the first to meet a variant, or to break a connection that matters. */
const fewestRuns = (options: Scenario['options']): number =>
  hasVariants(options) || options.tcpFault !== undefined ? VARIANT_COUNT : 0;

export async function measureSuite(suite: Suite, options: SuiteOptions): Promise<Measured> {
  const [plans, runs] = [new Map<string, Plan>(), new Map<string, RunVerdict[]>()];
  const measurable = suite.scenarios.filter(({ upgrade }) => upgrade === undefined);
  const hasContainers = measurable.some(
    ({ options: { image, cluster } }) => image !== undefined || cluster === 'docker',
  );
  const count = options.runs ?? MEASURED_RUNS[hasContainers ? 'containers' : 'processes'];
  const scenarios = measurable.map((scenario) => ({
    ...scenario,
    options: { ...scenario.options, runs: Math.max(count, fewestRuns(scenario.options)) },
    slos: [],
    sharedSlos: [],
  }));
  const result = await runSuite(
    { ...suite, scenarios },
    {
      ...options,
      runs: undefined,
      adjust: withTimedWrites,
      onPlanned(planned) {
        for (const { scenario, after } of planned) plans.set(scenario.name, after.planOf(1));
        options.onPlanned?.(planned);
      },
      onRun(verdict, position) {
        addTo(runs, position.scenario, verdict);
        options.onRun(verdict, position);
      },
    },
  );
  const isCutShort = result.scenarios.some((each) =>
    'series' in each ? each.series.runs.interruptedOf !== undefined : each.exitCode === EXIT.interrupted,
  );
  if (isCutShort || result.exitCode === EXIT.interrupted)
    throw Object.assign(new InterruptedError(), { message: 'interrupted; repeat the command to resume' });
  const shared = proposeShared([...plans].map(([name, plan]) => ({ plan, runs: runs.get(name) ?? [] })));
  const proposals = result.scenarios.map((each, index): [string, Proposal] => {
    if ('error' in each) return [each.name, { slos: [], expect: [], notes: [], problem: each.error }];
    const own = { runs: runs.get(each.name) ?? [], plan: plans.get(each.name) as Plan };
    const proposal = propose(own.runs, own.plan, shared);
    const unmet = unmetSlos(measurable[index]?.sharedSlos ?? [], own, proposal);
    return [each.name, { ...proposal, unmet, inapplicable: whyNoConnections(own.runs) }];
  });
  return { result, proposals: new Map(proposals), shared };
}

function whyNoConnections(runs: readonly RunVerdict[]): string | undefined {
  const { length } = runs.filter(({ properties }) => sawNoTcp(properties));
  return length === 0
    ? undefined
    : `members had no TCP connection to break in ${length} of ${plural(runs.length, 'run')}`;
}

/** A simulated store is read back only for an SLO on write propagation, which is yet to be proposed. */
function withTimedWrites(planned: PlannedScenario): PlannedScenario {
  const { target, planOf } = planned.after;
  const isCandidate = candidatesFor(planOf(1)).some(({ name }) => name.startsWith('write_all_ms'));
  if (target.cluster !== 'sim' || !isCandidate) return planned;
  const { protocols } = target.subject.choices;
  return { ...planned, after: { target, planOf: (run) => withDefaultReadBack(planOf(run), protocols) } };
}
