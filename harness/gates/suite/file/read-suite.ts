/** Reads hearsay.yaml. Every command checks the whole file, and a mistake throws a one-line UserError with its line. */

import { dirname } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { Expectation, ScopedExpectation } from '../../../../domain/model/results/expectation.ts';
import { formsOf, parseExpectations } from '../../../../domain/model/results/violation-forms.ts';
import { type Slo, UNKNOWN_RUNS } from '../../../../domain/slo/slo-file.ts';
import { UserError } from '../../../../util/errors.ts';
import { readFaults } from '../../../library/read-options.ts';
import type { Scenario, Suite } from '../suite.ts';
import { acceptedLogsOf } from './accepted-logs.ts';
import { readSuiteText } from './find-file.ts';
import { checkOneBudget, noEffectOf, primaryOf, sloBudgetOf, timeLimitOf } from './gate-keys.ts';
import { atEntry } from './key-errors.ts';
import { EXTENSION_KEY, keysOf, PLACES, type Place, RESERVED_NAMES, SCENARIO_NAME } from './keys.ts';
import { checkScenarioCount, createTotalsCheck } from './limits.ts';
import { type Options, optionsOf } from './options.ts';
import { withResolvedPaths } from './paths.ts';
import { createSloReader } from './slos.ts';
import { checkKeysAreUsed } from './unused-keys.ts';
import { upgradeOf, withFirstPath } from './upgrade.ts';
import {
  type Entry,
  entriesOf,
  isEmpty,
  isNull,
  isOff,
  parseYaml,
  plainValue,
  type Tree,
  textOf,
  withCanonicalKeys,
  wrongType,
} from './yaml-tree.ts';

export type SectionName = 'capacity' | 'explore';

/** What the file says to one command. */
export interface Section extends Pick<Suite, 'path' | 'build'>, Pick<Scenario, 'acceptsOldFailures'> {
  /** The file's subject, overridden by the section's options. Paths are relative to the current directory. */
  readonly options: Options;
  readonly slos: readonly Slo[];
  /** The section's own, and those that carry over from scenarios. */
  readonly expect: readonly ScopedExpectation[];
  readonly notes: readonly string[];
}

const SCENARIOS_EXAMPLE = '{ crash: { kill: one } }';

/** Without `path`, searches the current directory and its parents in the repository. */
export function readSuite(path?: string): Suite {
  const file = readSuiteText(path);
  return parseSuite(file.text, file.path);
}

export function parseSuite(text: string, path: string): Suite {
  const { build, timeLimitMs, noEffect, ownFiles, scenarios, scenariosAt } = parseFile(text, path);
  checkKeysAreUsed(scenarios);
  if (scenarios.length > 0) return { path, build, timeLimitMs, noEffect, ownFiles, scenarios };
  throw new UserError(`${scenariosAt}: there are no scenarios`, undefined, `write scenarios: ${SCENARIOS_EXAMPLE}`);
}

const NETWORK = ['regions', 'rtt', 'uplink'];

/** The file needs neither the section nor scenarios. */
export function readSection(name: SectionName, given?: string): Section {
  const { text, path } = readSuiteText(given);
  const file = parseFile(text, path);
  const { options, slos, acceptsOldFailures } = file[name];
  const expect = [...file[name].expect, ...carriedExpectations(file.scenarios, options)];
  const usable = usableOptions(options, PLACES[name], path);
  // Latencies without the scenarios' network would mislead.
  const isProtocol = name === 'capacity' && options.system === undefined;
  const missing = NETWORK.filter((key) => isProtocol && key in file.shared && !(key in options));
  const notes = missing.map((key) => `capacity ignores ${key} at the top of ${path}; repeat it under capacity`);
  return {
    path,
    build: file.build,
    slos,
    expect,
    acceptsOldFailures,
    options: usable.options,
    notes: [...usable.notes, ...notes],
  };
}

const find = (entries: readonly Entry[], name: string): Entry | undefined => entries.find(({ key }) => key === name);

/** The paths of options start at `base`, which is another checkout for `--against`. */
export function parseFile(text: string, path: string, base = dirname(path), migrate = (root: Tree) => root) {
  const { slosOf, filesRead } = createSloReader(dirname(path));
  const root = migrate(parseYaml(text.replace(/\r\n?/g, '\n'), path));
  if (root.type !== 'mapping') {
    const what = isNull(root) ? 'the file is empty' : 'the file must be a mapping';
    throw new UserError(`${path}:1: ${what}`, undefined, `write keys such as scenarios: ${SCENARIOS_EXAMPLE}`);
  }
  const top = root.entries.filter(({ key }) => !EXTENSION_KEY.test(key));
  const shared = optionsOf(top, PLACES.top);
  const sharedSlos = slosOf(find(top, 'slo')).slos;
  const sharedLogs = acceptedLogsOf(find(top, 'acceptLogs'));
  const acceptsOldFailures = switchOf(find(top, 'acceptOldFailures'));
  const [primary, sloBudgetMs] = [primaryOf(find(top, 'primary')), sloBudgetOf(find(top, 'sloBudget'))];
  const [timeLimitMs, needsConfidence] = [timeLimitOf(find(top, 'timeLimit')), switchOf(find(top, 'sloConfidence'))];
  checkOneBudget(find(top, 'sloBudget'), timeLimitMs);
  const read = (entry: Entry | undefined, place: Place, inherited: Options, inheritedSlos?: readonly Slo[]) => {
    const entries = entry === undefined ? [] : entriesOf(entry, '{ members: 5 }');
    const options = optionsOf(place === PLACES.scenario ? withFirstPath(entries) : entries, place, inherited);
    const upgrade = upgradeOf(entries, options);
    const own = entries.map(({ key }) => place.options.get(key)?.name);
    const ownPrimary = primaryOf(find(entries, 'primary'));
    checkOneBudget(find(entries, 'sloBudget'), timeLimitMs);
    return {
      options: withResolvedPaths(options, base),
      inherited: Object.keys(options).filter((name) => !own.includes(name)),
      ...(upgrade && { upgrade }),
      ...slosOf(find(entries, 'slo'), inheritedSlos),
      expect: expectationsOf(find(entries, 'expect')),
      acceptedLogs: acceptedLogsOf(find(entries, 'acceptLogs'), sharedLogs),
      acceptsOldFailures: switchOf(find(entries, 'acceptOldFailures')) ?? acceptsOldFailures,
      primary: ownPrimary ?? primary,
      hasOwnPrimary: ownPrimary && true,
      needsConfidence: switchOf(find(entries, 'sloConfidence')) ?? needsConfidence,
      sloBudgetMs: sloBudgetOf(find(entries, 'sloBudget')) ?? sloBudgetMs,
    };
  };
  const section = (name: SectionName) => {
    const [entry, place] = [find(top, name), PLACES[name]];
    const own = entry?.value.type === 'mapping' ? entry.value.entries.filter(({ value }) => !isOff(value)) : [];
    return read(
      entry,
      place,
      inheritedSubject(
        name,
        shared,
        own.map(({ key }) => place.options.get(key)?.name ?? key),
      ),
    );
  };
  const [build, listed] = [find(top, 'build'), find(top, 'scenarios')];
  const entries = listed === undefined ? [] : entriesOf(listed, SCENARIOS_EXAMPLE);
  checkScenarioCount(entries);
  checkScenarios(entries, shared);
  const checkTotals = createTotalsCheck();
  const scenarios = entries.map((entry) => {
    const scenario = { name: entry.key, source: entry.where, ...read(entry, PLACES.scenario, shared, sharedSlos) };
    checkTotals(scenario);
    return scenario;
  });
  const scenariosInFile = scenarios.filter(({ upgrade }) => upgrade === undefined).length;
  const hasOwnMetrics = ({ slos, hasOwnPrimary, primary }: Scenario): boolean =>
    slos.some(({ spec }) => spec !== UNKNOWN_RUNS) || (hasOwnPrimary === true && primary?.length !== 0);
  const areAllMeasured = !scenarios.some(hasOwnMetrics);
  const isMeasured = (scenario: Scenario): boolean => areAllMeasured || hasOwnMetrics(scenario);
  return {
    build: build === undefined || isOff(build.value) ? undefined : textOf(build, '"COMMAND && COMMAND"'),
    timeLimitMs,
    noEffect: noEffectOf(find(top, 'noEffect')),
    ownFiles: filesRead(),
    shared: withResolvedPaths(shared, base),
    scenariosAt: listed?.where ?? `${path}:1`,
    scenarios: scenarios.map(
      (scenario): Scenario => ({ ...scenario, scenariosInFile, isMeasured: isMeasured(scenario) }),
    ),
    capacity: section('capacity'),
    explore: section('explore'),
  };
}

function checkScenarios(entries: readonly Entry[], shared: Options): void {
  const seen = new Map<string, string>();
  for (const { key, where, value } of entries) {
    const error = (what: string, hint: string) => new UserError(`${where}: ${what}`, key, hint);
    if (!SCENARIO_NAME.test(key))
      throw error('invalid scenario name', 'use up to 64 letters, digits, - and _, beginning with a letter or digit');
    const earlier = seen.get(key.toLowerCase());
    if (earlier !== undefined)
      throw error(
        `this name differs only in case from that at ${earlier}`,
        'rename one, because each gets a directory',
      );
    seen.set(key.toLowerCase(), where);
    if (RESERVED_NAMES.includes(key) || (value.type === 'scalar' && !isNull(value) && keysOf(PLACES.top).includes(key)))
      throw error('this key is not a scenario', 'move it into a scenario, or to the top of the file');
    if (isNull(value) && PLACES.scenario.options.get(key)?.type === 'fault' && shared[key] === undefined)
      throw error("a scenario's name injects no fault", `write ${key}: { ${key}: VALUE }`);
  }
}

function switchOf(entry: Entry | undefined): boolean | undefined {
  if (entry === undefined || isEmpty(entry.value)) return undefined;
  if (isOff(entry.value)) return false;
  if (plainValue(entry.value) !== true) throw wrongType(entry, 'true or false', 'true');
  return true;
}

function expectationsOf(entry: Entry | undefined): Expectation[] {
  if (entry === undefined || isOff(entry.value)) return [];
  const entries = withCanonicalKeys(entriesOf(entry, '{ PROPERTY: "the reason" }'), (key) => key.toLowerCase());
  return entries.flatMap(({ key, where, value }) => {
    const parse = (tree: Tree, at = where) =>
      atEntry({ key, where: at }, () => parseExpectations(key, plainValue(tree)));
    // An item of a list has its own line, unless the mistake is in the property's name.
    const items = value.type === 'list' && formsOf(key).length > 0 ? value.items : [];
    for (const item of items) if (item.type === 'mapping') parse(item, item.entries[0]?.where);
    return parse(value);
  });
}

// Which expected failures of scenarios also apply to the plans that `explore` and `capacity` generate.

/** A failure under other values of these may be due to them. The faults of a saved plan are not among the options. */
const SAME_OPTIONS = [
  'system',
  'protocol',
  'program',
  'binary',
  'image',
  'config',
  'set',
  'upgradeTo',
  'plan',
  'steps',
] as const;

/** `section` has the options of the command. Each expectation needs all kinds of fault of its scenario. */
function carriedExpectations(scenarios: readonly Scenario[], section: Options): ScopedExpectation[] {
  return scenarios
    .filter(({ options }) => SAME_OPTIONS.every((name) => isDeepStrictEqual(options[name], section[name])))
    .flatMap(({ options, expect }) => {
      const faults = readFaults(options).map(({ nemesis }) => nemesis.type);
      return expect.map((each) => ({ ...each, faults }));
    });
}

// What `capacity` and `explore` inherit from the top of hearsay.yaml. Its other options describe the runs of scenarios.

const KINDS = ['system', 'protocol', 'program'];
const DETAILS = ['binary', 'image', 'config', 'set', 'strict', 'cluster', 'attach', 'dockerHost', 'context'];

/** A section that names a subject of another kind, such as a protocol that models the system, inherits nothing. */
function inheritedSubject(section: SectionName, shared: Options, own: readonly string[]): Options {
  if (KINDS.some((kind) => shared[kind] === undefined && own.includes(kind))) return {};
  // Only systems have a choice of backend here.
  const hasBackend = shared.system !== undefined && shared.cluster !== 'auto';
  // Released files can have regions for a protocol's scenarios, which must not change its sizes and estimates.
  const network =
    section === 'capacity' && shared.system !== undefined ? [...NETWORK, 'congestionControl', 'groups'] : [];
  // No section attaches, so the context of an attached cluster is not for them.
  const hasContext = shared.attach === undefined || shared.cluster === 'kubernetes' || own.includes('cluster');
  const names = [...KINDS, ...DETAILS, ...network].filter(
    (name) => (name !== 'cluster' || hasBackend) && (name !== 'context' || hasContext),
  );
  return Object.fromEntries(Object.entries(shared).filter(([name]) => names.includes(name)));
}

/** Drops the inherited options that the command lacks, each with a note. Throws a UserError if no subject is left. */
function usableOptions(all: Options, { command, options: known, label }: Place, path: string) {
  const kinds = KINDS.filter((kind) => known.has(kind));
  if (kinds.every((kind) => all[kind] === undefined)) {
    const given = KINDS.find((kind) => all[kind] !== undefined);
    throw new UserError(`${path}: ${command} needs a ${kinds.join(' or a ')}`, given, `name one ${label}`);
  }
  const isUsable = ([name]: [string, unknown]): boolean => known.has(name);
  const entries = Object.entries(all);
  return {
    options: Object.fromEntries(entries.filter(isUsable)),
    notes: entries
      .filter((entry) => !isUsable(entry))
      .map(([name, value]) => `${command} ignores ${name}: ${value} in ${path}`),
  };
}
