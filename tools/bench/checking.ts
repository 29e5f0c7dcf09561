/** What the facts, checkers and metrics of a run cost, relative to the run. */
import type { HistoryLine } from '../../domain/model/history.ts';
import type { Plan } from '../../domain/model/plan.ts';
import { executedPlan } from '../../domain/model/plans/executed-plan.ts';
import { builtinProtocols } from '../../harness/app/protocol-registry.ts';
import { createOpenSim } from '../../harness/clusters/sim/sim.ts';
import { createAnalyzer } from '../../harness/run/analyzer.ts';
import { runPlanSync } from '../../harness/run/run-plan.ts';
import { protocols } from '../../impl/registry.ts';
import { computeNow } from '../../util/computation.ts';
import { median } from '../../util/statistics.ts';
import { cpuSeconds } from './measurements.ts';

/** Returns the median CPU time of checking a history again, divided by that of the rest of its simulation. */
export function checkingRatio(plan: Plan, runs: number): number {
  const deps = builtinProtocols().analyzerDeps;
  const ratios = Array.from({ length: runs }, () => {
    const [lines, started] = [[] as HistoryLine[], cpuSeconds()];
    runPlanSync({
      plan,
      cluster: 'sim',
      open: createOpenSim(protocols),
      deps,
      record: (line) => void lines.push(line),
    });
    const simulated = cpuSeconds();
    const analyzer = createAnalyzer(executedPlan(plan, lines), 'sim', deps);
    for (const line of lines) analyzer.line(line);
    computeNow(analyzer.conclude());
    const checking = cpuSeconds() - simulated;
    return checking / Math.max(1e-6, simulated - started - checking);
  });
  return median(ratios);
}
