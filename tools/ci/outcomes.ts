/** What `.ci/run` makes of a suite's results: which tests count as failed, and what it prints of them. */

export interface TestOutcome {
  /** The file and the test's full name. */
  readonly title: string;
  readonly state: 'passed' | 'failed' | 'skipped' | 'pending';
  readonly tags: readonly string[];
  /** The error, or the reason that the test gave when it skipped itself. */
  readonly message: string | undefined;
  /** If it skipped for an overloaded host: its file, a tab, and the pattern that selects it. */
  readonly selector?: string | undefined;
}

export interface SuiteOutcome {
  readonly passed: number;
  /** Slow tests that are left to `.ci/run --all`. */
  readonly deferred: number;
  readonly failures: readonly string[];
  readonly skips: readonly string[];
  /** The selectors of the tests that must be repeated alone. */
  readonly repeats: readonly string[];
}

const UNEXCUSED = 'skipped; have .ci/install provide what it needs, or tag it `host` if nothing can';

/** A skip is a failure, unless the test is repeated or no installation could have prevented it. */
export function outcomeOf(tests: readonly TestOutcome[], runsSlowTests: boolean): SuiteOutcome {
  const outcome = { passed: 0, deferred: 0, failures: [] as string[], skips: [] as string[], repeats: [] as string[] };
  for (const { title, state, tags, message, selector } of tests) {
    const line = message === undefined ? title : `${title}: ${message.split('\n')[0]}`;
    if (state === 'passed') outcome.passed++;
    else if (state !== 'skipped') outcome.failures.push(line);
    else if (selector !== undefined) outcome.repeats.push(selector);
    else if (tags.includes('slow') && !runsSlowTests) outcome.deferred++;
    else if (tags.includes('host')) outcome.skips.push(line);
    else outcome.failures.push(`${line} (${UNEXCUSED})`);
  }
  return outcome;
}
