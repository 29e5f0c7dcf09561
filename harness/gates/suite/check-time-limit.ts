/** Refuses a time limit that cannot hold one run of each scenario. */
import { UserError } from '../../../util/errors.ts';
import { formatDuration } from '../../../util/format.ts';
import { sumOf } from '../../../util/statistics.ts';
import { timeLimitText } from '../budget/shared-budget.ts';
import { concurrencyOf } from '../runner/arm.ts';
import type { PlannedScenario } from './plan-scenario.ts';
import type { PlannedUpgrade } from './upgrade/plan-paths.ts';

/** Starting a cluster, its checks and the reports add at least this fraction to the planned time. */
const OVERHEAD = 0.25;

/** Throws a UserError. A plan gives only the least time that its run takes. */
export function checkTimeLimit(
  scenarios: readonly (PlannedScenario | PlannedUpgrade)[],
  limitMs: number,
  parallel: number | undefined,
): void {
  const runs = scenarios.flatMap((each) => {
    const arms = 'after' in each ? [each.after] : each.paths.flatMap((path) => path.arms?.upgrade ?? []);
    return arms.map(({ target, planOf }) => ({
      ms: target.cluster === 'sim' ? 0 : planOf(1).closing.healAtMs,
      atOnce: concurrencyOf(target, parallel ?? each.parallel),
    }));
  });
  const leastMs =
    (1 + OVERHEAD) * Math.max(sumOf(runs.map(({ ms, atOnce }) => ms / atOnce)), ...runs.map(({ ms }) => ms));
  if (leastMs <= limitMs) return;
  const what = `one run of each scenario takes at least ${formatDuration(leastMs)}, which is more than the time limit`;
  throw new UserError(
    what,
    formatDuration(limitMs),
    `allow ${timeLimitText(leastMs)} or more, or name fewer scenarios`,
  );
}
