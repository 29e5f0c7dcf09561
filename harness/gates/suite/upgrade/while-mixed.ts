/** The file's SLOs and the bandwidth, over all the time in which a run's members have both versions. */
import { meanKey } from '../../../../domain/facts/metrics/declarations/bandwidth.ts';
import { formatReading } from '../../../../domain/facts/metrics/format-metric.ts';
import { MIXED } from '../../../../domain/facts/named-steps.ts';
import { readMetric } from '../../../../domain/model/results/measurements.ts';
import type { SloInput } from '../../../../domain/model/verdict.ts';
import { judgeSlo } from '../../../../domain/slo/evaluate.ts';
import { type Slo, UNKNOWN_RUNS } from '../../../../domain/slo/slo-file.ts';
import { sloText } from '../../../../domain/slo/slo-text.ts';
import { median } from '../../../../util/statistics.ts';
import type { Failure, PathRun, PathRuns, WhileMixed } from './failure.ts';

const BANDWIDTH = meanKey('bytes');

export const canApplyWhileMixed = ({ spec, threshold }: Slo): boolean =>
  spec.scopes.includes('step') && threshold.recoveries === undefined;

export function measureWhileMixed(run: SloInput, slos: readonly Slo[], place: WhileMixed['place']): WhileMixed {
  const judged = slos
    .filter(({ spec }) => spec !== UNKNOWN_RUNS)
    .map((slo) => {
      const [name, form] = [`${MIXED}/${slo.name}`, `${slo.name} ${slo.text}`];
      if (!canApplyWhileMixed(slo)) return { form, status: 'unknown', text: 'it is not measured for a part of a run' };
      if (readMetric(run, name) === undefined)
        return { form, status: 'unknown', text: 'it has no sample in that time' };
      const result = judgeSlo({ ...slo, name }, run);
      return { form, status: result.status, text: sloText(result), mustRecur: slo.threshold.runs !== undefined };
    });
  return { place, bandwidth: readMetric(run, `${MIXED}/${BANDWIDTH}`)?.value, slos: judged };
}

export function medianBandwidth(runs: readonly PathRun[]): number | undefined {
  const values = runs.flatMap(({ mixed }) => mixed?.bandwidth ?? []);
  return values.length > 0 ? median(values) : undefined;
}

export const formatBandwidth = (value: number): string => formatReading(BANDWIDTH, { low: value, high: value });

/** Returns a run's missed SLOs, and its bandwidth if that is twice `usual`, the median of the controls. */
export function missesOf({ mixed }: PathRun, usual: number | undefined): Failure[] {
  if (mixed === undefined) return [];
  const { place, bandwidth = 0, slos } = mixed;
  const found = { ...place, fraction: 1, evidence: [] };
  const misses = slos.flatMap(({ status, form, text, mustRecur }): Failure | [] =>
    status === 'missed' ? { ...found, source: 'slo', form, text: `${form.split(' ')[0]} ${text}`, mustRecur } : [],
  );
  if (usual === undefined || bandwidth === 0 || bandwidth < 2 * usual) return misses;
  const text = `bandwidth per member was ${formatBandwidth(bandwidth)}, at least twice the control's ${formatBandwidth(usual)}`;
  return [...misses, { ...found, source: 'bandwidth', form: 'bandwidth', text, mustRecur: true }];
}

export const hasMeasured = ({ mixed }: PathRun, wanted: string): boolean =>
  wanted === 'bandwidth'
    ? mixed?.bandwidth !== undefined
    : mixed?.slos.some(({ form, status }) => form === wanted && status !== 'unknown') === true;

/** Says what no run could check. */
export function uncheckedNotes({ upgrade, control }: PathRuns): string[] {
  const mixed = upgrade.find((run) => run.mixed)?.mixed;
  if (mixed === undefined) return [];
  const lacks = (runs: readonly PathRun[], form: string): boolean => !runs.some((run) => hasMeasured(run, form));
  const lacking = lacks(upgrade, 'bandwidth') ? 'upgrade' : lacks(control, 'bandwidth') && 'control';
  return [
    ...mixed.slos
      .filter(({ form }) => lacks(upgrade, form))
      .map(({ form, text }) => `the SLO ${form} was not checked while mixed: ${text}`),
    ...(lacking ? [`bandwidth while mixed was not compared: no ${lacking} measured it`] : []),
  ];
}
