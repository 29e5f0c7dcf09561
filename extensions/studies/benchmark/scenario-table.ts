/** A scenario's results as a table with notes, which the terminal, Markdown and the page lay out. */

import { maskSettings } from '../../../domain/model/plans/masked-settings.ts';
import { isSameBuild } from '../../../domain/model/recorded/build.ts';
import { areCurrent } from '../../../domain/slo/definitions.ts';
import { rankOf } from '../../../domain/slo/run-values.ts';
import { listed, plural } from '../../../util/format.ts';
import { type BenchmarkCell, type BenchmarkRun, settingsOf, systemRoleOf } from './cells.ts';
import { type Estimate, formatEstimate } from './estimates.ts';
import { isDissemination, type MeasureName, measureOf, readMeasure } from './measures.ts';
import { Ranking } from './ranking.ts';
import { type BenchmarkRow, estimateIn, type ScenarioResult, titleOf } from './results.ts';
import { FIGURES } from './run-figures.ts';

export interface ScenarioTable {
  readonly heads: readonly string[];
  readonly rows: readonly { readonly title: string; readonly values: readonly TableValue[] }[];
  readonly notes: readonly string[];
}

export interface TableValue {
  readonly text: string;
  /** The directory of the run that is closest to the value. */
  readonly example?: string | undefined;
}

/** A count of false positives is not among them: a system that detects nothing would win. */
const RANKED: readonly MeasureName[] = ['all', 'first', 'agree', 'writes', 'idle'];

export function tableOf(result: ScenarioResult, maxRuns: number): ScenarioTable {
  const { scenario, rows } = result;
  const ranks = ranksOf(result);
  const rankValues = (row: BenchmarkRow): TableValue[] => (ranks.size === 0 ? [] : [{ text: ranks.get(row) ?? '' }]);
  const shown = scenario.shows.filter((name, index) => index === 0 || rows.some((row) => estimateIn(row, name)));
  const [first, ...others] = shown.map((name) => measureOf(name).title);
  const showsRuns = rows.some(({ runs }) => runs.length < maxRuns);
  const verdicts = ['invalid', 'unknown'].filter((verdict) => rows.some((row) => runsWith(verdict, row).length > 0));
  return {
    heads: [first ?? '', ...(ranks.size === 0 ? [] : ['rank']), ...others, ...(showsRuns ? ['runs'] : []), ...verdicts],
    rows: rows.map((row) => {
      const values = shown.map((name) => measuredValue(row, name));
      if (showsRuns) values.push({ text: `${row.runs.length}` });
      values.push(...verdicts.map((verdict) => verdictValue(verdict, row)));
      return { title: rowTitle(row.cell), values: values.toSpliced(1, 0, ...rankValues(row)) };
    }),
    notes: notesOf(result, maxRuns),
  };
}

const runsWith = (verdict: string, { runs }: BenchmarkRow): BenchmarkRun[] =>
  runs.filter((run) => run.verdict === verdict);

function verdictValue(verdict: string, row: BenchmarkRow): TableValue {
  const found = runsWith(verdict, row);
  return { text: row.runs.length === 0 ? '-' : `${found.length} of ${row.runs.length}`, example: found[0]?.folder };
}

/** Ranks the rows with default settings by the scenario's first column. */
function ranksOf({ scenario, rows }: ScenarioResult): Map<BenchmarkRow, string> {
  const [name] = scenario.shows;
  if (name === undefined || !RANKED.includes(name) || scenario.curve === true) return new Map();
  const ranked = rows.flatMap((row) => {
    const isRanked = row.cell.column === 'default' && !(name === 'agree' && markedNobodyDead(row));
    const estimate = isRanked ? estimateIn(row, name) : undefined;
    return estimate === undefined ? [] : [{ row, estimate }];
  });
  const ranking = new Ranking(ranked.map(({ estimate }) => estimate));
  return new Map(
    ranked.flatMap(({ row, estimate }) => {
      const rank = ranking.rankOf(estimate);
      return rank === undefined ? [] : [[row, rank]];
    }),
  );
}

const markedNobodyDead = (row: BenchmarkRow): boolean => estimateIn(row, 'dead')?.value === 0;

function measuredValue(row: BenchmarkRow, name: MeasureName): TableValue {
  const estimate = estimateIn(row, name);
  if (estimate === undefined) return { text: '-' };
  return { text: formatEstimate(estimate), example: exampleOf(row, estimate) };
}

function exampleOf({ runs }: BenchmarkRow, { name, value, values }: Estimate): string | undefined {
  const distanceOf = (each: number): number => (each === value ? 0 : Math.abs(each - value));
  const closest = values.reduce((a, b) => (distanceOf(b) < distanceOf(a) ? b : a));
  return runs.find((run) => {
    const reading = readMeasure(name, run);
    return reading !== undefined && rankOf(reading) === closest;
  })?.folder;
}

export const settingsText = (settings: object = {}): string =>
  Object.entries(maskSettings(settings))
    .map(([key, value]) => `${key} ${value}`)
    .join(', ');

/**
 * Names the system, the role that the faults hit, and the settings. A point of a curve is named by its first setting.
 */
function rowTitle(cell: BenchmarkCell): string {
  const { contender, column, scenario } = cell;
  const roles = new Set(scenario.faults.flatMap(({ role = '' }) => systemRoleOf(contender, role) ?? []));
  const title = scenario.curve === true ? titleOf(cell) : [titleOf(cell), ...roles].join(' ');
  if (column === 'default') return title;
  const [firstSetting = []] = Object.entries(maskSettings(settingsOf(contender, column)));
  return `${title}, ${column === 'tuned' ? column : firstSetting.join(' ')}`;
}

/** Explains why runs were discarded or are not valid, and each value that is left out. */
function notesOf({ scenario, rows }: ScenarioResult, maxRuns: number): string[] {
  const titles = new Map<string, Set<string>>();
  const note = (template: string, title: string): void =>
    void titles.set(template, (titles.get(template) ?? new Set<string>()).add(title));
  for (const row of rows) {
    const { cell, runs, discardReason } = row;
    const count = runs.length === 0 ? 'No run' : `Only ${plural(runs.length, 'run')}`;
    if (runs.length < maxRuns && discardReason !== undefined) note(`${count} of %: ${discardReason}.`, rowTitle(cell));
    const violated = runsWith('invalid', row).flatMap(({ broken, why }) => broken ?? why ?? []);
    for (const { name } of violated) note(`Invalid: % violated ${name}.`, rowTitle(cell));
    for (const { name } of runsWith('unknown', row).flatMap(({ why }) => why ?? []))
      note(`Unknown: ${name} could not be decided for %.`, rowTitle(cell));
    const builds = runs.flatMap(({ build }) => build ?? []);
    if (builds.slice(1).some((build) => !isSameBuild(build, builds[0])))
      note('The runs of % are of different builds.', rowTitle(cell));
    else if (builds.length > 0 && builds.length < runs.length)
      note('Some runs of % have no digest, and may be of another build.', rowTitle(cell));
    const outdated = runs.filter((run) => !areCurrent(run)).length;
    if (outdated > 0) note(`Not comparable: %. ${OUTDATED}`, `${plural(outdated, 'run')} of ${rowTitle(cell)}`);
    if (scenario.shows.includes('writes') && runs.some(hasUnprobedWrites))
      note('No write outage for %: writes were not probed.', titleOf(cell));
    if (scenario.shows.some(isDissemination) && runs.some(({ figures }) => 'write_all_ms.p50' in figures))
      note(
        'Dissemination in % is that of writes. Where members are polled for them, it is an upper bound.',
        titleOf(cell),
      );
    if (scenario.shows[0] === 'agree' && markedNobodyDead(row))
      note('Not ranked: % marked no running member dead, and had nothing to recover from.', rowTitle(cell));
    const { omits = {} } = cell.contender;
    for (const reason of scenario.shows.flatMap((name) => omits[name] ?? []))
      note(`Left out for %: ${reason.replace(/\.$/, '')}.`, titleOf(cell));
  }
  return [...titles].map(([template, rowTitles]) => template.replace('%', () => listed([...rowTitles])));
}

const hasUnprobedWrites = ({ figures }: BenchmarkRun): boolean =>
  !figures[FIGURES.probedMembers] && 'write_outage_ms' in figures;

const OUTDATED =
  'Another version of hearsay stored them, and they cannot be measured again, so their values follow its definitions, and are left out beside those of other versions.';
