/**
 * Fits a metric by size and load. A cost is the sum of two parts, each with its own fit: what an idle member uses, and
 * what the operations add.
 */
import { meanOf } from '../../util/statistics.ts';
import { type Curve, fitCurve, type Sample, type Shape, totalOf } from './fit.ts';
import { isSameLoad, isSamePoint, type Load, valuesOf } from './load.ts';
import { loadEffectOf } from './load-effect.ts';

/** If the operations never add this fraction of a cost, their part is noise. */
const MIN_FRACTION = 0.05;
/** A smaller part would make the ratio between two rates arbitrary. */
const FLOOR = 0.01;
const MAX_SCATTER = 0.3;

export interface FitSettings {
  /** The load in question. */
  readonly load: Load;
  readonly shapes: readonly Shape[];
  /** Relative. */
  readonly scatter: number;
}

/** Returns a sample for each size: that of this load, or else that of the highest rate and the largest messages. */
export function nearestSamples<Each extends Sample>(samples: readonly Each[], load: Load): Each[] {
  const heaviestFirst = samples.toSorted(
    (a, b) => (b.ratePerSecond ?? 0) - (a.ratePerSecond ?? 0) || (b.messageBytes ?? 0) - (a.messageBytes ?? 0),
  );
  return valuesOf(samples, ({ members }) => members).flatMap((size) => {
    const all = heaviestFirst.filter(({ members }) => members === size);
    return all.find((each) => isSameLoad(each, load)) ?? all.slice(0, 1);
  });
}

/** Converts the samples to the load in question, and fits them by size. */
export function curveOf(samples: readonly Sample[], settings: FitSettings, isProportional = false): Curve {
  const { load, shapes, scatter } = settings;
  const effect = loadEffectOf(samples, isProportional);
  const nearest = nearestSamples(samples, load);
  const converted = nearest.map((each) => ({
    members: each.members,
    values: each.values.map((value) => value * effect(each, load).value),
  }));
  const curve = fitCurve(converted, shapes, scatter);
  const at: Curve['at'] = (point) => {
    const source = nearest.find(({ members }) => members >= point.members) ?? nearest.at(-1);
    const fitted = curve.at(point);
    if (source === undefined || fitted.value === 0) return fitted;
    // A size that ran under another load needs no fit by size.
    const isRun = source.members === point.members && !isSameLoad(source, point);
    const scale = isRun ? meanOf(source.values) / fitted.value : 1 / effect(source, load).value;
    const { value, low, high } = effect(source, point);
    return { value: scale * fitted.value * value, low: scale * fitted.low * low, high: scale * fitted.high * high };
  };
  return { name: curve.name, at };
}

/** Fits the part that does not depend on the load. */
function idleCurveOf(
  samples: readonly Sample[],
  { load, shapes, scatter }: FitSettings,
  valuesAt = ({ idle = 0 }: Sample): readonly number[] => [idle],
): Curve {
  const idle = nearestSamples(samples, load).map((each) => ({ members: each.members, values: valuesAt(each) }));
  const curve = fitCurve(idle, shapes, scatter);
  const at: Curve['at'] = (point) => {
    const prediction = curve.at(point);
    return { ...prediction, idle: prediction.value };
  };
  return { name: curve.name, at };
}

/** A backlog of the load can drain during the idle phase, so runs that differ only in their rate share the lowest. */
function withLowestIdle(samples: readonly Sample[]): Sample[] {
  return samples.map((each) => {
    const same = samples.filter((other) => isSamePoint({ ...other, ratePerSecond: 0 }, { ...each, ratePerSecond: 0 }));
    const measured = same.flatMap(({ idle }) => idle ?? []);
    return measured.length === 0 ? each : { ...each, idle: Math.min(...measured) };
  });
}

/** `settings.shapes` are those of the idle part. Without idle phases, the whole cost is fitted at once. */
export function costCurveOf(given: readonly Sample[], settings: FitSettings, ofOperations: readonly Shape[]): Curve {
  const samples = withLowestIdle(given);
  const hasIdle = ({ idle }: Sample): boolean => idle !== undefined;
  if (!samples.some(hasIdle)) return curveOf(samples, settings, true);
  if (!samples.every(hasIdle)) return withFittedIdle(samples, samples.filter(hasIdle), settings, ofOperations);
  const fractionOf = ({ values, idle = 0 }: Sample): number => 1 - idle / meanOf(values) || 0;
  if (samples.every((each) => fractionOf(each) < MIN_FRACTION))
    return idleCurveOf(samples, settings, ({ values }) => values);
  const nearest = nearestSamples(samples, settings.load);
  const idle = idleCurveOf(samples, settings);
  const added = samples.map((each) => ({
    ...each,
    values: each.values.map((value) => Math.max(FLOOR * value, value - (each.idle ?? 0))),
  }));
  // A difference scatters as much as the whole.
  const fraction = Math.max(FLOOR, ...nearest.slice(-1).map(fractionOf));
  const scatter = Math.min(MAX_SCATTER, settings.scatter / fraction);
  const operations = curveOf(added, { ...settings, shapes: ofOperations, scatter }, true);
  const at: Curve['at'] = (point) => {
    const [measured, fitted] = [nearest.find(({ members }) => members === point.members)?.idle, idle.at(point)];
    const shift = measured === undefined ? 0 : measured - fitted.value;
    const value = fitted.value + shift;
    const own = { value, idle: value, low: Math.max(0, fitted.low + shift), high: fitted.high + shift };
    return totalOf([own, operations.at(point)]);
  };
  return { name: operations.name, at };
}

/** Splits a run without an idle phase in the proportion that the other runs predict. The range covers their error. */
function withFittedIdle(
  samples: readonly Sample[],
  measured: readonly Sample[],
  settings: FitSettings,
  ofOperations: readonly Shape[],
): Curve {
  const [idle, whole] = [idleCurveOf(measured, settings), costCurveOf(measured, settings, ofOperations)];
  const curveAt = (end: 'value' | 'low' | 'high'): Curve => {
    const fractionAt = (point: Sample): number => {
      const [own, { value, idle: part = 0 }] = [idle.at(point)[end], whole.at(point)];
      return own / (own + value - part) || 0;
    };
    const filled = samples.map((each) => ({ ...each, idle: each.idle ?? fractionAt(each) * meanOf(each.values) }));
    return costCurveOf(filled, settings, ofOperations);
  };
  const [fitted, ...ends] = [curveAt('value'), curveAt('low'), curveAt('high')] as const;
  const at: Curve['at'] = (point) => {
    const all = [fitted, ...ends].map((curve) => curve.at(point));
    const [low, high] = [Math.min(...all.map((each) => each.low)), Math.max(...all.map((each) => each.high))];
    return { ...fitted.at(point), low, high };
  };
  return { name: fitted.name, at };
}
