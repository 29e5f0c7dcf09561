/** Prints what `init` has measured, with what needs a decision last. */

import { paragraphs } from '../../app/text/terminal-text.ts';
import { type Proposal, REVIEW } from '../../gates/suite/proposal/propose.ts';
import { expectationLabel } from '../../model/expectation.ts';

export function proposalsText(proposals: ReadonlyMap<string, Proposal>): string {
  const all = [...proposals];
  const thresholds = all.flatMap(([scenario, { slos, notes }]) => {
    const lines = [
      ...slos.map(
        ({ name, threshold, comment }) =>
          `${name} ${threshold}: ${comment.replace(/^measured | in \d+ runs(?=;)/g, '')}`,
      ),
      ...notes,
    ];
    return lines.length === 0 ? [] : [scenario, ...lines.map((line) => `  ${line}`)];
  });
  const failures = all.flatMap(([scenario, { expect }]) =>
    expect.map((each) => `  ${scenario}: ${expectationLabel(each)}${each.reason.slice(REVIEW.length)}`),
  );
  const problems = all.flatMap(([scenario, { problem }]) => (problem === undefined ? [] : `  ${scenario}: ${problem}`));
  return [
    section('Proposed SLOs, with the measured range and the headroom', thresholds),
    section(`Failures, written as expected and marked ${REVIEW}. Fix each, or write why you accept it.`, failures),
    section('Scenarios that are not ready. Remove the cause or the scenario, and run init again.', problems),
  ].join('');
}

const section = (title: string, lines: readonly string[]): string =>
  lines.length === 0 ? '' : `${paragraphs(title, ...lines)}\n`;
