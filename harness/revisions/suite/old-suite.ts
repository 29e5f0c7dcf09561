/** The old side runs today's scenarios on the subject that its own hearsay.yaml names. */
import { isDeepStrictEqual } from 'node:util';
import { readSuiteText } from '../../gates/suite/file/find-file.ts';
import { parseFile } from '../../gates/suite/file/read-suite.ts';
import type { Scenario, Suite } from '../../gates/suite/suite.ts';
import { migrateSuiteFile } from '../../migrations/suite-file.ts';

/** What is tested. All other options say how, and both sides must share them. */
const TESTED_KEYS = ['system', 'protocol', 'program', 'binary', 'image', 'config', 'set'];

type Mapping = Readonly<Record<string, unknown>>;

/**
 * `dir` is the file's directory in the checkout, and `oldPath` the revision's own file, if it has one. Throws a
 * UserError.
 */
export function readOldSuite(suite: Suite, dir: string, oldPath: string | undefined): Suite {
  const read = (path: string) => parseFile(readSuiteText(path).text, path, dir, migrateSuiteFile);
  const current = read(suite.path);
  const old = oldPath === undefined ? current : read(oldPath);
  const selected = current.scenarios.filter(({ name }) => suite.scenarios.some((each) => each.name === name));
  const scenarios = selected.map((scenario) => {
    const own: Mapping =
      old.scenarios.find(({ name }) => name === scenario.name)?.options ??
      withOverrides(old.shared, current.shared, scenario.options);
    const tested = Object.fromEntries(TESTED_KEYS.map((key) => [key, own[key]]));
    return { ...scenario, options: { ...scenario.options, ...tested } };
  });
  return { path: oldPath ?? suite.path, build: old.build, scenarios };
}

/**
 * Adds one of the file's other scenarios for each further subject. A change that only another subject has is no sign of
 * a stale build.
 */
export function withOtherSubjects(selected: Suite, all: Suite): Suite {
  const subjectOf = ({ options }: Scenario): string =>
    JSON.stringify(TESTED_KEYS.map((key) => (options as Mapping)[key]));
  const others = new Map(all.scenarios.filter(({ options }) => !options.attach).map((each) => [subjectOf(each), each]));
  for (const scenario of selected.scenarios) others.delete(subjectOf(scenario));
  const added = [...others.values()];
  return { ...selected, scenarios: [...selected.scenarios, ...added], omitted: added.map(({ name }) => name) };
}

/** For a new scenario: applies to the old subject what the scenario changes in the `shared` one. */
function withOverrides(old: Mapping = {}, shared: Mapping = {}, scenario: Mapping = {}): Mapping {
  const valueAt = (key: string): unknown => {
    if (isDeepStrictEqual(scenario[key], shared[key])) return old[key];
    return key === 'set'
      ? withOverrides(old.set as Mapping, shared.set as Mapping, scenario.set as Mapping)
      : scenario[key];
  };
  const entries = Object.keys({ ...old, ...scenario }).map((key) => [key, valueAt(key)]);
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
}
