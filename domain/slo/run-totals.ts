/**
 * What several runs add up to. It is stored in their summary, so that their tables can be shown again without their
 * histories.
 */
import type { Plan } from '../model/plan.ts';
import {
  type Bounds,
  type Measurements,
  type Metric,
  type Metrics,
  type Reading,
  readMetric,
  splitStatistic,
} from '../model/results/measurements.ts';
import type { RunVerdict, SloResult, SloStatus, Verdict } from '../model/verdict.ts';

export interface SloInRun extends Pick<SloResult, 'measured' | 'bounds'> {
  readonly status: SloStatus;
}

/** The metrics are pooled over the runs that count. */
export interface RunTotals extends Measurements {
  /** How many runs count: all but those on an overloaded host. */
  readonly runs: number;
  readonly protocols: readonly string[];
  /**
   * The lowest and the highest value of any run, for each single number and for the median (`KEY.p50`) of each
   * distribution.
   */
  readonly ranges: { readonly [name: string]: readonly [lowest: Bounds, highest: Bounds] };
  /** How many properties held wherever they applied, and the names of those that no run checked. */
  readonly properties: { readonly held: number; readonly unchecked: readonly string[] };
  /** By `sloKey`: the result in each run, or null where it was not due. */
  readonly slos: { readonly [key: string]: readonly (SloInRun | null)[] };
}

export const sloKey = ({ metric, threshold }: Pick<SloResult, 'metric' | 'threshold'>): string =>
  `${metric} ${threshold}`;

export class RunTotalsRecorder {
  readonly #protocols: readonly string[];
  readonly #readings = new Map<string, Reading[]>();
  readonly #properties = new Map<string, { readonly name: string; readonly verdicts: Set<Verdict> }>();
  readonly #slos: ReadonlyMap<string, SloInRun>[] = [];
  #runs = 0;

  constructor({ channels }: Pick<Plan, 'channels'>) {
    this.#protocols = channels.map(({ name }) => name);
  }

  add(run: RunVerdict): void {
    const decided = run.properties.filter(({ verdict }) => !run.isInterrupted || verdict !== 'unknown');
    for (const { name, channel, verdict, expected } of decided)
      this.#properties
        .getOrInsertComputed(`${name} ${channel}`, () => ({ name, verdicts: new Set<Verdict>() }))
        .verdicts.add(expected === undefined ? verdict : 'invalid');
    const inRun = (slo: SloResult): SloInRun => ({
      // A run whose verdict is unknown proves nothing good.
      status: run.verdict === 'unknown' && slo.status === 'met' ? 'unknown' : slo.status,
      measured: slo.measured,
      bounds: slo.bounds,
    });
    this.#slos.push(new Map(run.slos.map((slo) => [sloKey(slo), inRun(slo)])));
    if (run.isOverloaded || run.isInterrupted) return;
    this.#runs++;
    for (const [key, metric] of this.#shown(run.metrics)) {
      const name = typeof metric === 'number' ? key : `${key}.p50`;
      this.#readings.getOrInsertComputed(name, () => []).push(readMetric(run, name) as Reading);
    }
  }

  /** Most scopes appear in no table, and would make the summary many times larger. */
  #shown(metrics: Metrics): [string, Metric | number][] {
    return Object.entries(metrics).filter(([key, metric]) => {
      const [scope = '', name] = key.split('/');
      if (name === undefined || this.#protocols.includes(scope)) return true;
      return typeof metric === 'number' && /^(idle$|load$|during:)/.test(scope);
    });
  }

  /** `pooled` has the metrics of the runs that count. */
  end(pooled: Measurements): RunTotals {
    const metrics = Object.fromEntries(this.#shown(pooled.metrics));
    const bounds = Object.entries(pooled.metricBounds ?? {}).filter(([name]) => splitStatistic(name).key in metrics);
    const properties = [...this.#properties.values()];
    const held = properties.filter(
      ({ verdicts }) => verdicts.has('valid') && !verdicts.has('invalid') && !verdicts.has('unknown'),
    );
    const unchecked = properties.filter(({ verdicts }) => verdicts.size === 1 && verdicts.has('not-applicable'));
    const sloKeys = new Set(this.#slos.flatMap((results) => [...results.keys()]));
    return {
      runs: this.#runs,
      protocols: this.#protocols,
      metrics,
      metricBounds: Object.fromEntries(bounds),
      ranges: Object.fromEntries([...this.#readings].map(([name, all]) => [name, extremesOf(all)])),
      properties: { held: held.length, unchecked: [...new Set(unchecked.map(({ name }) => name))] },
      slos: Object.fromEntries([...sloKeys].map((key) => [key, this.#slos.map((results) => results.get(key) ?? null)])),
    };
  }
}

/** The minimum and the maximum are monotonic in each value, so their bounds are those of the values' bounds. */
function extremesOf(readings: readonly Reading[]): [lowest: Bounds, highest: Bounds] {
  const boundsOf = (pick: (a: number, b: number) => number): Bounds => {
    const at = (bound: 'low' | 'high'): number => readings.map((each) => each[bound]).reduce((a, b) => pick(a, b));
    return [at('low'), Number.isFinite(at('high')) ? at('high') : null];
  };
  return [boundsOf(Math.min), boundsOf(Math.max)];
}
