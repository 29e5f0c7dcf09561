/** What a gate has found, and lets pass. */

import { uncheckedName } from '../../../../domain/model/properties/catalogue.ts';
import { describeExpectation } from '../../../../domain/model/results/expectation.ts';
import { describeViolation } from '../../../../domain/model/results/verdict-display.ts';
import type { JudgedFailure, SummarizedRun } from '../../../../domain/slo/summary.ts';
import { evictionsInRuns, missedPartitionInRuns } from '../../../../reports/summary/members.ts';
import { frequenciesText, ownExpectations } from '../../../../reports/summary/recurrence.ts';
import { names, plural } from '../../../../util/format.ts';
import { byCause } from '../output/by-cause.ts';
import type { ScenarioRow, SuiteFinding } from '../output/suite-summary.ts';
import { alsoIn, type Item, inSentence, MAX_NAMED, plainItem, scenariosOf } from './item.ts';

function failureItems(findings: readonly SuiteFinding[], status: JudgedFailure['status'], label: string): Item[] {
  const all = findings.filter(({ own }) => own.failure?.status === status);
  return [...Map.groupBy(all, ({ own }) => own.failure?.text).values()].map((group) => {
    const [{ scenario, own, runReport }] = group as [SuiteFinding];
    const [failure, others] = [own.failure as JudgedFailure, scenariosOf(group).slice(1)];
    return {
      status: 'allowed',
      text: `${label} in ${scenario.name}: ${failure.text} ${frequenciesText(failure)}${alsoIn(others)}`,
      details: own.evidence.filter((line) => !line.startsWith('| ')),
      report: runReport,
      ...(status === 'flaky' && { command: { label: 'go on', text: scenario.command } }),
    };
  });
}

const flakyPhases = (rows: readonly ScenarioRow[]): Item[] =>
  rows.flatMap(({ name, upgrade, command }) =>
    (upgrade?.phases ?? []).flatMap(({ isFlaky, phase, reason, reports }): Item | [] =>
      isFlaky
        ? {
            ...plainItem('allowed', `flaky in ${name}, phase ${phase}: ${reason}`),
            report: reports && `${name}/${reports.upgrade}`,
            command: { label: 'go on', text: command },
          }
        : [],
    ),
  );

/** Lists a failure that the file expects once, with the reason that the file gives. */
function expectedItems(rows: readonly ScenarioRow[]): Item[] {
  const all = rows.flatMap(({ name, series }) =>
    ownExpectations(series?.runs.summary).flatMap((each) => (each.occurred > 0 ? { ...each, name } : [])),
  );
  const titleOf = ({ property }: (typeof all)[number]): string =>
    describeViolation(uncheckedName(property.split('/').at(-1) ?? property));
  return [...Map.groupBy(all, titleOf)].map(([title, group]) => {
    const [{ name, occurred, checked, reason }] = group as [(typeof all)[number]];
    const others = [...new Set(group.map((each) => each.name))].slice(1);
    const text = `expected failure in ${name}: ${title} in ${occurred} of ${plural(checked, 'run')}${alsoIn(others)}`;
    return { status: 'allowed', text, details: [`hearsay.yaml says: ${reason}`] };
  });
}

/** One line for each kind of note, with the first in full. */
function firstOf(label: string, all: readonly { readonly name: string; readonly text: string }[]): Item[] {
  const [first, ...others] = Map.groupBy(all, ({ text }) => text);
  if (first === undefined) return [];
  const where = names([...new Set(first[1].map(({ name }) => name))], MAX_NAMED);
  const more = others.length === 0 ? '' : `; and ${others.length} more`;
  return [plainItem('allowed', `${label}in ${where}: ${first[0]}${more}`)];
}

/** One line for the scenarios that passed although their runs had this. */
function anomalyItems(rows: readonly ScenarioRow[], textOf: (runs: readonly SummarizedRun[]) => string | undefined) {
  const [first, ...others] = rows.flatMap(({ name, word, series }) => {
    const text = word === 'valid' && series && textOf(series.runs.summary.runs);
    return text ? { name, text } : [];
  });
  return first
    ? [plainItem('allowed', `in ${first.name}: ${first.text}${alsoIn(others.map(({ name }) => name))}`)]
    : [];
}

/** `findings` are those that do not fail the gate. The graver kinds come first. */
export function acceptedItems(rows: readonly ScenarioRow[], findings: readonly SuiteFinding[]): Item[] {
  const others = findings.filter(({ own }) => own.failure === undefined);
  const isMinor = ({ own }: SuiteFinding): boolean => own.event !== undefined && own.harm !== 'slo';
  const ofEvents = (harm: SuiteFinding['harm']) =>
    others
      .filter((each) => isMinor(each) && each.harm === harm)
      .map(({ scenario: { name }, own }) => ({ name, text: own.text.replace(/^undecided: /, '') }));
  const excused = byCause(others.filter((each) => !isMinor(each))).map((group): Item => {
    const [{ own, runReport, report }] = group as [SuiteFinding];
    const [name, ...others] = scenariosOf(group);
    const text = `${name}: ${inSentence(own.text)}${alsoIn(others)}`;
    return { status: 'allowed', text, details: own.evidence, report: runReport ?? report };
  });
  const ofUpgrades = rows.flatMap(({ name, word, upgrade: { notes = [], gaps = [], hints = [] } = {} }) => {
    // The hints of an upgrade that did not pass stand under its cause.
    const isShown = (text: string) => !gaps.includes(text) && (word === 'valid' || !hints.includes(text));
    return word === 'not due' ? [] : notes.filter(isShown).map((text) => ({ name, text }));
  });
  const unseen = rows.flatMap(({ name, series }) =>
    ownExpectations(series?.runs.summary).flatMap((each) =>
      each.occurred > 0 ? [] : { name, text: describeExpectation(each) },
    ),
  );
  const losses = rows.flatMap(({ name, series }) =>
    (series?.model.notes ?? []).flatMap(({ kind, text }) => (kind === 'data-loss' ? { name, text } : [])),
  );
  return [
    ...failureItems(findings, 'flaky', 'flaky'),
    ...flakyPhases(rows),
    ...failureItems(findings, 'known', 'known defect'),
    ...expectedItems(rows),
    ...excused,
    ...firstOf('suspected ', ofEvents('evidence')),
    ...firstOf('', ofUpgrades),
    ...firstOf('allowed anomaly ', losses),
    ...anomalyItems(rows, missedPartitionInRuns),
    ...anomalyItems(rows, evictionsInRuns),
    ...firstOf('only listed ', ofEvents('note')),
    ...firstOf('', unseen),
  ];
}
