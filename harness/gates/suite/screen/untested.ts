/** What a gate did not test, or not well enough to say anything. */
import { RUNS } from '../../../../domain/slo/decision/levels.ts';
import { unjudgedInRuns } from '../../../../reports/summary/members.ts';
import { names } from '../../../../util/format.ts';
import { type ScenarioRow, type SuiteFinding, sameBuildPhrase } from '../output/suite-summary.ts';
import type { SuiteResult } from '../suite.ts';
import { alsoIn, MAX_NAMED, scenariosOf } from './item.ts';

const line = (text: string, all: readonly string[], max = MAX_NAMED): string[] =>
  all.length === 0 ? [] : [`${text}: ${names(all, max)}`];

/** Names the scenarios that share a text. */
const byText = (rows: readonly ScenarioRow[], textsOf: (row: ScenarioRow) => readonly (string | undefined)[]) =>
  [
    ...Map.groupBy(
      rows.flatMap((row) => textsOf(row).flatMap((text) => (text ? { name: row.name, text } : []))),
      ({ text }) => text,
    ),
  ].map(([text, all]) => `${names([...new Set(all.map(({ name }) => name))], MAX_NAMED)}: ${text}`);

function upgradeGaps({ upgrade }: ScenarioRow): string[] {
  const { phases = [], gaps = [] } = upgrade ?? {};
  const open = phases.filter(({ status }) => status === 'skipped' || status === 'not tested');
  const ofPhases = [...Map.groupBy(open, ({ reason }) => reason)].map(
    ([reason, all]) => `${names(all.map(({ phase }) => phase))}, since ${reason}`,
  );
  const more = gaps.length > 1 ? `; and ${gaps.length - 1} more` : '';
  return [...ofPhases, ...gaps.slice(0, 1).map((gap) => gap.replace(/: .*/, '') + more)];
}

/** `undecided` are the doubts of a gate that has failed for another reason. */
export function untestedLines(
  { against, notCompared, untestedChanges, missedChanges, omitted = [], ranFor }: SuiteResult,
  rows: readonly ScenarioRow[],
  undecided: readonly SuiteFinding[],
): string[] {
  const series = rows.flatMap(({ name, series }) => (series ? { name, ...series } : []));
  const unchecked = series.flatMap(({ model }) => (model.properties ? [model.properties.unchecked] : []));
  const slos = Map.groupBy(
    series.flatMap(({ model }) => model.slos),
    ({ id }) => id,
  );
  const idle = [...slos.values()].filter((all) => all.every(({ status }) => status === 'not-due'));
  const isThin = ({ compared }: (typeof series)[number]): boolean =>
    compared !== undefined && Math.min(compared.before.runs.length, compared.after.runs.length) < RUNS.toPass;
  const thin = series.filter(isThin).map(({ name }) => name);
  const unjudged = series.flatMap(({ name, runs }) => {
    const text = unjudgedInRuns(runs.summary.runs);
    return text === undefined ? [] : { name, text };
  });
  const gaps = [
    ...(ranFor?.notes ?? []),
    ...(against === undefined && ranFor === undefined
      ? [notCompared ?? 'regressions, since there is no --against']
      : []),
    ...(untestedChanges && !missedChanges
      ? [`the change, since both sides ran ${sameBuildPhrase(untestedChanges, 'names')}`]
      : []),
    ...line('scenarios that were not selected', omitted),
    ...line('scenarios that had no result when the gate failed', scenariosOf(undecided)),
    ...byText(rows, ({ outcome }) => [outcome.notCompared === notCompared ? undefined : outcome.notCompared]),
    ...unjudged
      .slice(0, 1)
      .map(({ name, text }) => `${name}: ${text}${alsoIn(unjudged.slice(1).map((one) => one.name))}`),
    ...line('properties', unchecked[0]?.filter((name) => unchecked.every((each) => each.includes(name))) ?? [], 8),
    ...line('SLOs that none of these scenarios measures', [...new Set(idle.flatMap(([slo]) => slo?.name ?? []))]),
    ...line(`small regressions, with under ${RUNS.toPass} runs of a build`, thin, 2),
    ...byText(rows, upgradeGaps),
    ...byText(rows, ({ series }) => series?.model.notes.map(({ kind, text }) => (kind === 'setup' ? text : '')) ?? []),
  ];
  // A reader takes a missing section for a missing answer.
  const ran = rows.map(({ name }) => name);
  return gaps.length > 0 ? gaps : line('anything beyond these scenarios', ran);
}
