/**
 * Spends the further runs of a gate on the variants that look worse. A regression in one variant of five moves no
 * median, however many runs take turns. Repetitions get new seeds, so for identical builds each pair is still as likely
 * to favour either side, and the comparison keeps its significance level.
 */
import { entryOf, groupBy } from '../../../impl/primitives/entries.ts';
import { AMOUNT_SPECS } from '../../facts/metrics/declarations/amounts.ts';
import type { Plan } from '../../model/plan.ts';
import { VARIANT_COUNT } from '../../plan/variants.ts';
import { victimsOf } from '../../plan/victims.ts';
import { COMPARED_METRICS, FAR_MARGINS } from '../../slo/compare.ts';
import { rankOf, readValue } from '../../slo/run-values.ts';
import type { SummarizedRun } from '../../slo/summary.ts';
import type { Gate } from '../multi-run/gate.ts';
import { MAX_MEMBERS, type Sides } from './rotate-victims.ts';

type Runs = readonly SummarizedRun[];

/** A variant looks worse if each of its new runs exceeds all its old ones by this factor, and by a value's `slack`. */
const FACTOR = 2;
const COUNT_SLACK = 2;
/** No other run takes its plan from a number above this. It is a multiple of the number of variants. */
const FIRST_DRAW = 1_000_000 * VARIANT_COUNT;
const DRAWS = 40;

interface Value {
  readonly slack: number;
  /** It is 0 or 1, so its scatter says nothing. */
  readonly isBinary?: true;
  of(run: SummarizedRun): number | undefined;
}

const VALUES: readonly Value[] = [
  ...COMPARED_METRICS.filter(({ isBetterWhenHigher }) => !isBetterWhenHigher).map(
    ({ name, least }): Value => ({
      slack: FAR_MARGINS * least,
      of(run) {
        const reading = readValue(run, name);
        return reading && rankOf(reading);
      },
    }),
  ),
  ...[...AMOUNT_SPECS.keys()].map((name): Value => ({ slack: COUNT_SLACK, of: (run) => run.amounts?.[name]?.[0] })),
];

/** A failure that is expected because of one variant must not hide that it has spread to another. */
const expectedFailuresIn = (runs: Runs): Value[] =>
  [...new Set(runs.flatMap(({ expected = {} }) => Object.keys(expected)))].map((label) => ({
    slack: 0,
    isBinary: true,
    of: ({ expected }) => Math.sign(expected?.[label] ?? 0),
  }));

const rangeOf = (values: readonly number[]): number => Math.max(...values) - Math.min(...values);

/**
 * Returns the indexes of the pairs whose variant looks worse. Among so many values some double by chance, so the change
 * must also be larger than any between two old runs of the same variant.
 */
function pairsOfWorseVariants(before: Runs, after: Runs, variantOf: (pair: number) => unknown): number[] {
  const values = [...VALUES, ...expectedFailuresIn(after)];
  const variants = [...groupBy([...after.keys()], variantOf).values()];
  const looksWorse = (pairs: readonly number[]): boolean =>
    values.some(({ of, slack, isBinary }) => {
      const valuesIn = (runs: Runs, indexes = pairs) =>
        indexes.map((pair) => (runs[pair] && of(runs[pair])) ?? Number.NaN);
      const [old, next] = [Math.max(...valuesIn(before)), Math.min(...valuesIn(after))];
      const isWithinScatter =
        !isBinary && variants.some((each) => rangeOf(valuesIn(before, each).filter(Number.isFinite)) >= next - old);
      return next > FACTOR * old + slack && !isWithinScatter;
    });
  return variants.filter((pairs) => pairs.length > 1 && looksWorse(pairs)).flat();
}

/** Returns the number of a plan with the model's variant and, as far as possible, its victims. */
function drawLike(model: Plan, run: number, { planOf }: Sides['after']): number {
  const first = FIRST_DRAW + run * DRAWS * VARIANT_COUNT + (model.variant?.number ?? 1);
  if (model.members.length > MAX_MEMBERS) return first;
  const draws = Array.from({ length: DRAWS }, (_, index) => first + index * VARIANT_COUNT);
  return draws.find((number) => `${victimsOf(planOf(number))}` === `${victimsOf(model)}`) ?? first;
}

/** `drawn` has the plans before their victims were rotated. */
export function withFollowUps<Planned extends Sides>(planned: Planned, drawn: Sides): Planned & Pick<Gate, 'followUp'> {
  if (planned.before === undefined || drawn.before === undefined || !planned.after.planOf(1).variant) return planned;
  /** For each run that repeats another: that run, and the number of its own plan in `drawn`. */
  const [models, numbers] = [new Map<number, number>(), new Map<number, number>()];
  const originalOf = (run: number): number => models.get(run) ?? run;
  const redirect = (side: Sides['after'], source: Sides['after']) => ({
    ...side,
    planOf(run: number): Plan {
      if (!models.has(run)) return side.planOf(run);
      // Drawing all plans at once would stall the clusters of other scenarios.
      return source.planOf(
        entryOf(numbers, run, () => drawLike(planned.after.planOf(originalOf(run)), run, drawn.after)),
      );
    },
  });
  const followUp: Gate['followUp'] = (old, runs, suspectPairs, nextLook) => {
    const worse = pairsOfWorseVariants(old, runs, (pair) => originalOf(pair + 1) % VARIANT_COUNT);
    const found = [...new Set([...worse, ...suspectPairs])].map((pair) => originalOf(pair + 1));
    // The runs of an earlier follow-up stay suspect while the comparison is undecided.
    const suspects = found.length > 0 ? found : [...models.values()];
    for (let run = runs.length + 1; run <= nextLook && suspects.length > 0; run++)
      models.set(run, suspects[run % suspects.length] as number);
    return worse.length > 0;
  };
  return {
    ...planned,
    before: redirect(planned.before, drawn.before),
    after: redirect(planned.after, drawn.after),
    followUp,
  };
}
