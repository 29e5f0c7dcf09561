/** Decides the exit code of every result. A command states what it found; a known failure outranks missing evidence. */

import { EXIT } from '../../../util/exit-codes.ts';
import type { SloEvaluation } from '../verdict.ts';

export interface Findings {
  readonly interrupted?: boolean | undefined;
  /** A property was violated. */
  readonly invalid?: boolean | undefined;
  /** An SLO was missed, or something regressed. */
  readonly failed?: boolean | undefined;
  /** Evidence is missing. */
  readonly unknown?: boolean | undefined;
}

const PRECEDENCE: readonly (readonly [keyof Findings, number])[] = [
  ['interrupted', EXIT.interrupted],
  ['invalid', EXIT.invalid],
  ['failed', EXIT.slo],
  ['unknown', EXIT.unknown],
];

export function exitCodeFor(findings: Findings): number {
  return PRECEDENCE.find(([finding]) => findings[finding])?.[1] ?? EXIT.ok;
}

/** Combines the exit codes of the parts of a result. An undefined part is absent. */
export function worstExit(codes: readonly (number | undefined)[]): number {
  return PRECEDENCE.find(([, code]) => codes.includes(code))?.[1] ?? EXIT.ok;
}

export function exitCodeOfVerdicts(verdicts: readonly string[]): number {
  return exitCodeFor({ invalid: verdicts.includes('invalid'), unknown: verdicts.includes('unknown') });
}

/** Returns a run's exit code. It does not pass if SLOs were requested and none was due. */
export function exitCode(verdict: 'valid' | 'invalid' | 'unknown', { slos, slosLeftOut }: SloEvaluation): number {
  const statuses = slos.filter(({ isDeferred }) => !isDeferred).map(({ status }) => status);
  const isNoneDue = slos.length === 0 && slosLeftOut.some(({ isDeferred }) => !isDeferred);
  return exitCodeFor({
    invalid: verdict === 'invalid',
    failed: statuses.includes('missed'),
    unknown: verdict === 'unknown' || statuses.includes('unknown') || isNoneDue,
  });
}

/** A scenario may also end with an error, which outranks only missing evidence. */
export function exitCodeOfSuite(codes: readonly number[]): number {
  const failures = codes.filter((code) => code !== EXIT.ok && code !== EXIT.unknown);
  return worstExit(failures) || (failures[0] ?? worstExit(codes));
}
