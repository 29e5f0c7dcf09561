/** What keeps a gate from passing, with one item for each cause. */
import { frequenciesText } from '../../../../reports/summary/recurrence.ts';
import { specOfName } from '../../../facts/metrics/format-metric.ts';
import { splitStatistic } from '../../../model/results/measurements.ts';
import { names } from '../../../util/format.ts';
import type { SuiteFinding } from '../output/suite-summary.ts';
import { type Item, inSentence, MAX_NAMED, scenariosOf } from './item.ts';

/** Findings that share a topic, directly or through others, count as one cause. */
function topicsOf({ scenario: { name, upgrade }, own: { status, property, metric, event, text } }: SuiteFinding) {
  if (upgrade !== undefined || status === 'unknown') return [`${status} in ${name}`, text];
  if (event !== undefined) return [event, `${status} in ${name}`];
  if (metric === undefined) return [`${status} ${property ?? text}`];
  // A slower service has all its times longer and logs more, but a leak or lost data is a defect of its own.
  const isApart = property !== undefined || specOfName(metric)?.resource !== undefined;
  return [splitStatistic(metric).key, ...(isApart ? [] : [`${status} in ${name}`])];
}

/** Keeps the order of the findings, and orders the groups by their first. */
export function byCause(findings: readonly SuiteFinding[]): SuiteFinding[][] {
  const causes = findings.map((_, index) => index);
  const causeOf = (index: number): number => (causes[index] === index ? index : causeOf(causes[index] ?? index));
  const firstWith = new Map<string, number>();
  // What else got worse in a scenario with a violation is taken to follow from it.
  const violationBeside = ({ scenario, status }: SuiteFinding): SuiteFinding | undefined =>
    status === 'missed' ? findings.find((each) => each.scenario === scenario && each.status === 'invalid') : undefined;
  for (const [index, finding] of findings.entries())
    for (const topic of topicsOf(violationBeside(finding) ?? finding)) {
      const both = [causeOf(index), causeOf(firstWith.get(topic) ?? index)];
      causes[Math.max(...both)] = Math.min(...both);
      firstWith.set(topic, index);
    }
  return [...Map.groupBy([...findings.entries()], ([index]) => causeOf(index)).values()].map((group) =>
    group.map(([, finding]) => finding),
  );
}

/** A violation says most, then a primary metric in its own scenario, an event, any other metric, and a missed SLO. */
function clarityOf({ scenario: { series }, own: { status, metric = '', change, event } }: SuiteFinding): number {
  if (status === 'invalid') return 10;
  const { key, statistic = 'p50' } = splitStatistic(metric);
  const primary = series?.compared?.comparison.primary.find((each) => each.metric === key);
  if (change === undefined) return event === undefined ? 0 : 5;
  return 1 + Number(statistic === 'p50') + (primary?.isOwn ? 5 : primary ? 2 : 0);
}

const isEvent = ({ own }: SuiteFinding): number => Number(own.event !== undefined);

const titleOf = ({ own: { metric, brief, text } }: SuiteFinding): string =>
  (metric && specOfName(metric)?.title) || brief?.[0] || inSentence(text);

/** Returns `also in host-failure; recovery at a check, rejoin in crash`. */
function alsoText(lead: SuiteFinding, group: readonly SuiteFinding[]): string[] {
  const [[, same = []] = [], ...others] = Map.groupBy(
    [lead, ...group.toSorted((a, b) => isEvent(b) - isEvent(a))],
    titleOf,
  );
  const byPlace = Map.groupBy(others, ([, all]) => names(scenariosOf(all), MAX_NAMED));
  const elsewhere = scenariosOf(same).slice(1);
  const parts = [
    ...(elsewhere.length === 0 ? [] : [`in ${names(elsewhere, MAX_NAMED)}`]),
    ...[...byPlace].map(
      ([where, all]) =>
        `${names(
          all.map(([title = '']) => title.replace(/, (.*)/, ' ($1)')),
          MAX_NAMED,
        )} in ${where}`,
    ),
  ];
  return parts.length === 0 ? [] : [`also ${elsewhere.length === 0 ? 'worse: ' : ''}${parts.join('; ')}`];
}

function failureItem(group: readonly SuiteFinding[]): Item {
  const [lead] = group.toSorted((a, b) => clarityOf(b) - clarityOf(a)) as [SuiteFinding];
  const { scenario, own, report, runReport, evidence } = lead;
  const repeated = scenario.series?.runs.summary.gate?.failures?.find(
    ({ status, violation }) => status === 'regression' && violation?.property.split('/').at(-1) === own.property,
  );
  const isViolation = own.status === 'invalid' && own.brief !== undefined && repeated !== undefined;
  const text = isViolation ? `${own.brief?.[0]} ${frequenciesText(repeated)}` : inSentence(own.text);
  const missed = group.find((each) => each !== lead && each.own.metric !== undefined && each.own.change === undefined);
  // The first line of a violation's evidence names the members and the times.
  const witness = own.status === 'invalid' && !evidence[0]?.endsWith(':') ? 1 : 0;
  return {
    status: own.status,
    text: `${scenario.name}: ${text}${own.change ? ` (${own.change})` : ''}`,
    details: [
      ...evidence.slice(0, witness),
      ...alsoText(lead, group),
      ...(missed && own.change !== undefined ? [`missed SLO in ${missed.text}`] : []),
      ...evidence.slice(witness, witness + 1),
      ...(scenario.upgrade?.hints ?? []),
      ...evidence.slice(witness + 1),
      ...own.effects.map((effect) => `as a result, ${effect}`),
      ...lead.runs.map(({ number, seed, detail }) => `run ${number}, seed ${seed}: ${detail}`),
    ],
    report: runReport ?? report,
    command: { label: 'replay', text: scenario.command },
  };
}

/** The reason that most scenarios share leads, such as the end of the time limit. The others are what it left open. */
function doubtItem(group: readonly SuiteFinding[]): Item {
  const [shared] = [...Map.groupBy(group, ({ own }) => own.text).values()].sort((a, b) => b.length - a.length) as [
    [SuiteFinding, ...SuiteFinding[]],
  ];
  const [{ scenario, own, report, runReport }] = shared;
  const others = group.filter((each) => !shared.includes(each));
  const explained = ({ own: { runs } }: SuiteFinding): string => (runs[0]?.detail ? `: ${runs[0].detail}` : '');
  return {
    status: own.status,
    text: `${names(scenariosOf(shared), MAX_NAMED)}: ${inSentence(own.text)}${explained(shared[0])}`,
    details: [
      ...others.map((each) => `${each.scenario.name}: ${inSentence(each.own.text)}${explained(each)}`),
      ...own.evidence,
      ...group.flatMap((each) => each.scenario.upgrade?.hints ?? []).slice(0, 1),
    ],
    report: runReport ?? report,
    command: { label: 'replay', text: scenario.command },
  };
}

export const causeItems = (findings: readonly SuiteFinding[]): Item[] =>
  byCause(findings).map((group) => (group[0]?.status === 'unknown' ? doubtItem(group) : failureItem(group)));
