/** What a gate found by repeating a failure on both builds, and what its time limit left open. */
import { expectationLabel } from '../../domain/model/results/expectation.ts';
import type { JudgedFailure, Summary } from '../../domain/slo/summary.ts';
import { capitalize, plural } from '../../util/format.ts';
import type { Finding, RunRow } from './model.ts';

/** Returns the expected failures that the user wrote. */
export function ownExpectations({ expectations = [], gate }: Pick<Summary, 'expectations' | 'gate'> = {}) {
  const accepted = (gate?.failures ?? []).flatMap(({ violation }) => (violation ? expectationLabel(violation) : []));
  return expectations.filter((each) => !accepted.includes(expectationLabel(each)));
}

const PREFIXES = { regression: 'new', known: 'known defect', flaky: 'flaky', undecided: 'undecided' };

export const frequenciesText = ({ before, after }: JudgedFailure): string =>
  `in ${after.count} of ${plural(after.runs, 'run')}; the old build had it in ${before.count} of ${before.runs}`;

/** A violation that fails the gate is a finding of the runs too, which has its witness. */
export function recurrenceFindings({ gate, expectations = [] }: Summary, rows: readonly RunRow[]): Finding[] {
  const { failures = [], shortfall } = gate ?? {};
  const found = failures.map((failure): Finding => {
    const label = failure.violation && expectationLabel(failure.violation);
    const witness = expectations.find((each) => expectationLabel(each) === label)?.witness;
    const row = rows[failure.run - 1];
    return {
      harm: failure.status === 'known' ? 'note' : 'recovery',
      status: 'allowed',
      failure,
      text: `${capitalize(PREFIXES[failure.status])}: ${failure.text} ${frequenciesText(failure)}`,
      evidence: [...(witness ? [witness] : []), ...(row?.report ? [`| ${row.report}`] : [])],
      effects: [],
      runs: row ? [{ ...row, detail: label ?? failure.event ?? 'unknown' }] : [],
    };
  });
  if (shortfall === undefined) return found;
  const brief = [shortfall.replace(/.*; /, ''), shortfall] as const;
  return [
    ...found,
    { harm: 'evidence', status: 'unknown', text: capitalize(shortfall), brief, evidence: [], effects: [], runs: [] },
  ];
}

/** A failure counts once, in however many forms and scenarios it showed. */
export const countFailures = (failures: readonly JudgedFailure[], wanted: JudgedFailure['status']): number =>
  new Set(failures.flatMap(({ status, text }) => (status === wanted ? text : []))).size;

/** Returns the phrases for a result line. */
export function recurrencePhrases({ gate }: Summary): string[] {
  const count = (wanted: JudgedFailure['status']) => countFailures(gate?.failures ?? [], wanted);
  return [
    ...(count('flaky') > 0 ? [plural(count('flaky'), 'flaky failure')] : []),
    ...(count('known') > 0 ? [plural(count('known'), 'known defect')] : []),
  ];
}
