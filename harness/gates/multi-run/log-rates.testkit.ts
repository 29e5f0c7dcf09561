/** Test support: the error rates of whole gates whose runs have metrics and logs. */
import { logsOf, randomWord } from '../../../domain/facts/logs/logs.testkit.ts';
import type { LogMessage } from '../../../domain/model/recorded/run-logs.ts';
import { COMPARED_METRICS } from '../../../domain/slo/compare.ts';
import { split } from '../../../util/rng.ts';
import { isEventRow } from './compare-events.ts';
import { type Pair, pairedGate } from './paired-gate.testkit.ts';

export const SCENARIOS = 9;
type Random = ReturnType<typeof split>;
type Run = Pair[0];
/** Makes a scenario, which then makes runs. */
export type Service = (random: Random) => () => Run;
export type Change = (run: Run, random: Random) => Run;

const errorOf = (template: string, random: Random): LogMessage => ({
  level: 'error',
  template,
  count: Math.ceil(-2 * Math.log(random.next())),
  members: [`n${random.int(5)}`],
  quote: [template],
});
const withMessages = (run: Run, messages: readonly LogMessage[]): Run => ({
  ...run,
  logs: { ...logsOf({}), lines: 1, messages },
});

const METRICS = COMPARED_METRICS.filter((each) => each.least > 0 && !each.isResource && !each.isBetterWhenHigher).slice(
  0,
  20,
);

/** Its errors occur in 1% to all of the runs, log-uniformly. Its metrics are log-normal, with a σ of 0.02 to 0.4. */
export const syntheticService =
  (kinds: number): Service =>
  (random) => {
    const errors = Array.from({ length: kinds }, (_, kind) => [randomWord(kind), 0.01 ** random.next()] as const);
    const normal = (): number => Math.sqrt(-2 * Math.log(1 - random.next())) * Math.cos(2 * Math.PI * random.next());
    return () =>
      withMessages(
        {
          figures: Object.fromEntries(
            METRICS.map(({ name, least }, index) => [
              name,
              100 * least * Math.exp(0.02 * 20 ** (index / 19) * normal()),
            ]),
          ),
        },
        errors.flatMap(([template, chance]) => (random.next() < chance ? errorOf(template, random) : [])),
      );
  };

export const unchanged: Change = (run) => run;

export const newError =
  (chance: number): Change =>
  (run, random) =>
    random.next() < chance ? withMessages(run, [...(run.logs?.messages ?? []), errorOf('bad checksum', random)]) : run;

/** Every message gets other words. */
export const reworded: Change = (run) =>
  withMessages(
    run,
    (run.logs?.messages ?? []).map((each) => ({ ...each, template: each.template.replace(/\w+/g, '$&x') })),
  );

/** Raises the noisiest metric of a synthetic service. */
export const slower =
  (factor: number): Change =>
  (run) => {
    const name = METRICS.at(-1)?.name ?? '';
    return { ...run, figures: { ...run.figures, [name]: factor * (run.figures?.[name] ?? 0) } };
  };

/** Each gate runs `scenarios` of a file's nine. It plans `minRuns` pairs, or ten if that is 0. */
export function logRates(service: Service, change: Change, { seed = '', gates = 1, scenarios = 1, minRuns = 6 }) {
  const random = split(seed);
  const rates = { passed: 0, failedByEvents: 0, meanPairs: 0 };
  for (let gate = 0; gate < gates; gate++) {
    const results = Array.from({ length: scenarios }, () => {
      const next = service(random);
      return pairedGate(() => [next(), change(next(), random)], 10, SCENARIOS, minRuns || undefined);
    });
    rates.passed += Number(results.every(({ code }) => code === 0));
    rates.failedByEvents += Number(
      results.some(({ comparison }) => comparison.rows.some((row) => isEventRow(row) && row.change === 'worse')),
    );
    for (const { pairs } of results) rates.meanPairs += pairs.length / (gates * scenarios);
  }
  return rates;
}
