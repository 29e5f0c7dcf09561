/** What keeps a gate from passing, with one item for each cause. */

import { specOfName } from '../../../../domain/facts/metrics/format-metric.ts';
import { frequenciesText } from '../../../../reports/summary/recurrence.ts';
import { names } from '../../../../util/format.ts';
import { byCause, clearestFirst } from '../output/by-cause.ts';
import type { SuiteFinding } from '../output/suite-summary.ts';
import { type Item, inSentence, MAX_NAMED, scenariosOf } from './item.ts';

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
  const [lead] = clearestFirst(group) as [SuiteFinding];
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
