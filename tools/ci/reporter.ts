/**
 * The vitest reporter of `.ci/run`. It prints the slowest files, and appends to the files in HEARSAY_CI_RESULTS: one
 * line for each test to `passed`, `deferred`, `skipped`, `repeats` or `failed`.
 */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Reporter, TestCase, TestModule, Vitest } from 'vitest/node';
import { outcomeOf, type TestOutcome } from './outcomes.ts';

const SLOWEST_FILES = 15;

function testsOf(file: TestModule): TestOutcome[] {
  const pattern = file.project.globalConfig.testNamePattern;
  const selected = [...file.children.allTests()].filter((test) => pattern?.test(test.fullName) ?? true);
  const tests = selected.map((test): TestOutcome => {
    const result = test.result();
    const message = result.state === 'skipped' ? result.note : result.errors?.[0]?.message;
    const escaped = test.fullName.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');
    const selector = test.meta().isSkippedForOverload && `${file.relativeModuleId}\t^${escaped}$`;
    const title = `${file.relativeModuleId}: ${test.fullName}`;
    return { title, state: result.state, tags: test.tags, message, selector };
  });
  // An error in an import or a hook belongs to no test.
  const errors = [file, ...file.children.allSuites()].flatMap((suite) => suite.errors());
  return [...errors.map(({ message }) => failure(file.relativeModuleId, message)), ...tests];
}

const failure = (title: string, message: string): TestOutcome => ({ title, state: 'failed', tags: [], message });

function secondsOf(file: TestModule): number {
  const { collectDuration, duration } = file.diagnostic();
  return Math.round((collectDuration + duration) / 1000);
}

export default class CiReporter implements Reporter {
  #runsSlowTests = true;

  onInit({ config }: Vitest): void {
    this.#runsSlowTests = !config.tagsFilter?.includes('!slow');
  }

  /** The default reporter says why a test failed only when the suite ends, which can be most of an hour later. */
  onTestCaseResult(test: TestCase): void {
    const result = test.result();
    if (result.state !== 'failed') return;
    for (const { stack, message } of result.errors) console.log(`FAILED ${test.fullName}\n${stack ?? message}`);
  }

  onTestRunEnd(files: readonly TestModule[], unhandled: readonly { readonly message: string }[]): void {
    const tests = [...files.flatMap(testsOf), ...unhandled.map(({ message }) => failure('unhandled error', message))];
    if (tests.length === 0) tests.push(failure('the suite', 'no test was selected'));
    const { passed, deferred, failures, skips, repeats } = outcomeOf(tests, this.#runsSlowTests);
    const append = (name: string, lines: readonly string[]): void =>
      appendFileSync(join(process.env.HEARSAY_CI_RESULTS ?? '', name), lines.map((line) => `${line}\n`).join(''));
    append('passed', Array(passed).fill(''));
    append('deferred', Array(deferred).fill(''));
    append('skipped', skips);
    append('repeats', repeats);
    append('failed', failures);
    if (failures.length > 0) process.exitCode = 1;

    console.log('The slowest files:');
    for (const file of files.toSorted((a, b) => secondsOf(b) - secondsOf(a)).slice(0, SLOWEST_FILES))
      console.log(`${String(secondsOf(file)).padStart(6)} s  ${file.relativeModuleId}`);
  }
}
