/**
 * Guards against vacuous passes. Every positive result (terminal, report, `--json`, `watch`, SLOs, exit code) submits
 * its counts here and gets back the evidence that is missing. A member that did not respond confirms nothing, and a
 * fault counts only if its effect was observed.
 */
import { names } from '../../../util/format.ts';

/** The positive results, each with the counts that must support it. */
export interface ResultEvidence {
  /** "The property holds." */
  readonly holds: {
    /** Cases in which the property could have been violated. */
    readonly checked: number;
    /** Any other evidence that the history lacks. */
    readonly missing?: string | undefined;
  };
  /** "All members agree." */
  readonly agreed: {
    readonly members: number;
    /** Members that have not responded since the last change. */
    readonly silent: readonly string[];
    /** Members that respond but do not list themselves, and so may omit others too. */
    readonly unlisted?: readonly string[] | undefined;
    /** Members that others list, but that were never polled. */
    readonly unpolled?: readonly string[] | undefined;
  };
  /** "Clients were served." */
  readonly served: {
    /** Operations sent to running members. */
    readonly operations: number;
  };
  /** "Members could serve clients", as reported by the system itself. */
  readonly available: {
    /** Number of availability reports. */
    readonly responses: number;
    /** Running members that stopped reporting for some time. */
    readonly silent: readonly string[];
  };
  /** "The fault took effect." */
  readonly faultEffect: {
    /** Messages, processes or clocks that the fault affected. */
    readonly affected: number;
  };
  /** "The SLO was met." */
  readonly sloMet: {
    /** Undefined or null if nothing was measured. */
    readonly measured: number | null | undefined;
  };
  /** "The attached cluster is restored." */
  readonly restored: {
    /** Containers whose state was verified after the run. */
    readonly verified: number;
    /** Faults that remain, and state that could not be verified. */
    readonly problems: readonly string[];
  };
  /** "The search found no violation." */
  readonly noViolation: {
    /** Plans in which properties were checked and held. */
    readonly held: number;
  };
  /** "There is no regression." */
  readonly noRegression: {
    /** Runs (or search trials) with a usable result, before and after the change. */
    readonly before: number;
    readonly after: number;
    /** There are enough runs for the largest possible change to be significant. */
    readonly isEnough: boolean;
  };
}

export type PositiveFinding = keyof ResultEvidence;

const MISSING: { readonly [Finding in PositiveFinding]: (evidence: ResultEvidence[Finding]) => string | undefined } = {
  holds: ({ checked, missing }) => missing ?? (checked === 0 ? 'nothing could be checked' : undefined),
  agreed: ({ members, silent: unresponsive, unlisted = [], unpolled = [] }) => {
    // A single member agrees with itself trivially.
    if (members < 2) return members === 0 ? 'no member was polled' : 'only one member was polled';
    const themselves = unlisted.length === 1 ? 'does not list itself' : 'do not list themselves';
    const missing = [
      ...(unresponsive.length === 0 ? [] : [`no response from ${names(unresponsive)}`]),
      ...(unlisted.length === 0 ? [] : [`${names(unlisted)} ${themselves}`]),
      ...(unpolled.length === 0 ? [] : [`never polled: ${names(unpolled)}`]),
    ];
    return missing.length === 0 ? undefined : missing.join('; ');
  },
  served: ({ operations }) => (operations === 0 ? 'no client request went to a running member' : undefined),
  available: ({ responses, silent: unresponsive }) =>
    responses === 0
      ? 'no member reported its availability'
      : unresponsive.length > 0
        ? `no response from ${names(unresponsive)}`
        : undefined,
  faultEffect: ({ affected }) => (affected === 0 ? 'it had no effect' : undefined),
  sloMet: ({ measured }) => (typeof measured === 'number' ? undefined : 'nothing was measured'),
  restored: ({ verified, problems }) =>
    problems.length > 0 ? problems.join('; ') : verified === 0 ? 'nothing was verified' : undefined,
  noViolation: ({ held }) => (held === 0 ? 'no plan could be checked' : undefined),
  noRegression: ({ before, after, isEnough }) => {
    if (before === 0 || after === 0)
      return `no run ${before === 0 ? 'before' : 'after'} the change has a usable result`;
    return isEnough ? undefined : 'too few runs to detect a regression';
  },
};

/** Returns a short description of the evidence that a positive result lacks, or undefined if it is supported. */
export function missingEvidence<Finding extends PositiveFinding>(
  finding: Finding,
  evidence: ResultEvidence[Finding],
): string | undefined {
  return MISSING[finding](evidence);
}
