/** Derives thresholds for the counts of failures. */
import { AMOUNT_SPECS, type AmountName } from '../../../facts/metrics/declarations/amounts.ts';
import type { Plan } from '../../../model/plan.ts';
import type { Measurements } from '../../../model/results/measurements.ts';
import { formatNumber, plural } from '../../../util/format.ts';
import { median } from '../../../util/statistics.ts';
import type { OmittedSlo, ProposedSlo } from './propose-slos.ts';

/** A count is stable if its highest value is within this factor of the median, plus the slack of a small count. */
const [FACTOR, SLACK] = [2, 2];

export const ZERO_COMMENT = 'measured 0 in';

const countsOf = (name: string, runs: readonly Measurements[]): number[] =>
  runs.flatMap(({ amounts }) => amounts?.[name]?.[0] ?? []);

/** Returns a threshold for each amount that no run had. It allows no exception, which makes its property binding. */
export function proposeZeros(runs: readonly Measurements[]): ProposedSlo[] {
  return [...AMOUNT_SPECS.keys()].flatMap((name) => {
    const counts = countsOf(name, runs);
    if (counts.length === 0 || counts.some(Boolean)) return [];
    return { name, threshold: '<= 0', comment: `${ZERO_COMMENT} ${plural(counts.length, 'run')}` };
  });
}

const BROADCASTS_IN_FLIGHT = 2;

/**
 * Returns what replaces the `shared` zero for missed deliveries if members went down. A member takes with it what it has
 * accepted and not yet sent. That can be too rare for the measured runs, and still occur in many of the tests.
 */
export function proposeInFlight(
  shared: readonly ProposedSlo[],
  runs: readonly Measurements[],
  plan: Pick<Plan, 'members'>,
): ProposedSlo[] {
  const name: AmountName = 'missed_deliveries';
  if (shared.every((slo) => slo.name !== name) || countsOf('missed_while_down', runs).length === 0) return [];
  const comment = `measured 0; allows ${BROADCASTS_IN_FLIGHT} broadcasts that a member had yet to send when it went down`;
  return [{ name, threshold: `<= ${BROADCASTS_IN_FLIGHT * (plan.members.length - 1)}`, comment }];
}

/**
 * Returns a threshold for each amount that was stable in the runs of one scenario, and the reason for each that was
 * not. If the runs `areUneven`, the highest count may be typical of its kind of run, and a zero may be chance.
 */
export function proposeAmounts(runs: readonly Measurements[], areUneven = false): (ProposedSlo | OmittedSlo)[] {
  return [...AMOUNT_SPECS.keys()].flatMap((name): ProposedSlo | OmittedSlo | [] => {
    const counts = countsOf(name, runs);
    if (counts.length < runs.length) return [];
    const [lowest, typical, highest] = [Math.min(...counts), median(counts), Math.max(...counts)];
    const range = [...new Set([lowest, highest])].map(formatNumber).join('-');
    const limit = highest === 0 && !areUneven ? 0 : Math.ceil(FACTOR * (areUneven ? highest : typical) + SLACK);
    if (highest > limit) return { name, reason: `it varied between runs (${range}); test --against compares it` };
    // No build could exceed such a threshold.
    if (runs.every(({ amounts }) => (amounts?.[name]?.[1] ?? 0) <= limit)) return [];
    return {
      name,
      threshold: `<= ${limit} in 2 of 3 runs`,
      comment: `measured ${range} in ${plural(runs.length, 'run')}`,
    };
  });
}
