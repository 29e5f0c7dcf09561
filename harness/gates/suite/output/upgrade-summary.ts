/** What every format says about an upgrade scenario. */

import { PHASES } from '../../../../domain/model/plans/upgrade-phases.ts';
import type { Change, Finding } from '../../../../reports/summary/model.ts';
import type { Table } from '../../../../reports/table.ts';
import { capitalize, formatNumber, plural } from '../../../../util/format.ts';
import type { PhaseResult, UpgradeResult } from '../upgrade/result.ts';
import { formatBandwidth } from '../upgrade/while-mixed.ts';

const STATUSES = {
  passed: { mark: 'valid', change: 'same' },
  failed: { mark: 'invalid', change: 'worse' },
  excused: { mark: 'allowed', change: 'accepted' },
  skipped: { mark: 'not-due', change: 'accepted' },
  'not tested': { mark: 'unknown', change: 'unclear' },
} as const;

export const isDue = ({ phases }: UpgradeResult): boolean => phases.length > 0;

const hasFailed = ({ status }: PhaseResult): boolean => status === 'failed' || status === 'excused';

/** Such as `2 upgrade phases skipped`, for each way in which a phase is no clear pass or failure. */
export const gapsOf = (phases: readonly PhaseResult[]): string[] =>
  ['excused', 'skipped', 'not tested', 'flaky'].flatMap((wanted) => {
    const { length } = phases.filter(({ status, isFlaky }) => (isFlaky ? 'flaky' : status) === wanted);
    return length === 0 ? [] : `${plural(length, 'upgrade phase')} ${wanted}`;
  });

export function reasonOf({ phases }: UpgradeResult, isBrief = false): string {
  const passed = `${phases.filter(({ status }) => status === 'passed').length} of ${plural(phases.length, 'phase')} passed`;
  if (isBrief) return passed;
  return phases.find(({ status }) => status === 'failed')?.reason ?? [passed, ...gapsOf(phases)].join(', ');
}

const foundOf = (counts: PhaseResult['counts']): string =>
  counts?.expected ? `${formatNumber(counts.found)} of ${formatNumber(counts.expected)}` : '-';

const bandwidthOf = ({ bandwidth: { upgrade, control } = {} }: PhaseResult): string[] =>
  upgrade === undefined || control === undefined
    ? []
    : [`bandwidth per member: ${formatBandwidth(upgrade)}, and ${formatBandwidth(control)} in the control`];

export const phaseTable = (scenario: string, { phases }: UpgradeResult): Table => ({
  title: `Phases of ${scenario}`,
  columns: [{ text: 'path' }, { text: 'result' }, 'checkpoints', 'values found', 'in the control'],
  rows: phases.map((result) => {
    const { path, phase, status, reason, counts } = result;
    return {
      status: result.isFlaky ? 'allowed' : STATUSES[status].mark,
      title: phase,
      cells: [path, status, String(counts?.checkpoints ?? '-'), foundOf(counts), foundOf(result.controlCounts)],
      details: [
        ...(reason === undefined || hasFailed(result) || (status === 'not tested' && !counts) ? [] : [reason]),
        ...bandwidthOf(result),
      ],
    };
  }),
});

export const phaseFindings = ({ phases }: UpgradeResult): (Finding & { readonly report: string | undefined })[] =>
  phases.filter(hasFailed).map(({ phase, status, reason = '', evidence = [], reports, isAboutMetric }) => ({
    harm: status !== 'failed' ? 'note' : isAboutMetric ? 'slo' : 'data',
    status: status !== 'failed' ? 'allowed' : isAboutMetric ? 'missed' : 'invalid',
    text: capitalize(reason),
    brief: status === 'failed' ? [`the upgrade failed ${PHASES[phase].when}`, reason] : undefined,
    evidence,
    effects: [],
    runs: [],
    report: reports?.upgrade,
  }));

export const phaseChanges = ({ phases }: UpgradeResult): Change[] =>
  phases.map(({ path, phase, status, reason = status, evidence }) => ({
    name: `${path}/${phase}`,
    status: STATUSES[status].change,
    detail: reason,
    ...(evidence && { evidence }),
  }));
