/** Writes the text of hearsay.yaml. */

import { Document, isMap, isScalar, Pair, parseDocument, Scalar, YAMLMap } from 'yaml';
import { thresholdsByName } from '../../../../domain/slo/slo-file.ts';
import { shorten } from '../../../../reports/html.ts';
import { installedPrefix } from '../../../app/execution/self-command.ts';
import { wrapped } from '../../../app/text/terminal-text.ts';
import { USUAL_NO_EFFECT } from '../no-effect.ts';
import type { Scenario, Suite } from '../suite.ts';
import { type StandardScenarios, supportedOf } from './alternatives.ts';
import { DEFAULT_LIMIT_MS } from './fit.ts';
import { layOut } from './lay-out.ts';
import { type Proposal, REVIEW } from './propose.ts';
import { ZERO_COMMENT } from './propose-amounts.ts';
import type { ProposedSlo } from './propose-slos.ts';
import type { Options } from './standard-scenarios.ts';

/** Small enough for two cores. */
function firstEstimate({ image, rate = '10/s', messageSize }: Options, workloads: readonly string[]) {
  const workload = workloads.filter((name) => name !== 'membership');
  return {
    members: image === undefined ? 12 : 8,
    ...(workload.length > 0 && { workload, rate, messageSize }),
    runs: 1,
  };
}

export const FORMAT = { lineWidth: 0, flowCollectionPadding: false } as const;
/** Tells the comments that the next measurement replaces from the user's. */
const NOTE = ' init: ';

const LIMIT_COMMENT = 'A test ends within this time, not counting the builds.';

export const limitText = (ms: number): string => (ms % 60_000 === 0 ? `${ms / 60_000}m` : `${ms / 1000}s`);

const MAX_COMMENT_LENGTH = 200;

/** A reason may quote a member's log, which the report has in full. */
export const oneLine = (text: string): string => shorten(text.replace(/[\s\p{Cc}]+/gu, ' '), MAX_COMMENT_LENGTH);

export interface NewSuite {
  readonly options: Options;
  readonly build: string | undefined;
  readonly scenarios: StandardScenarios;
  /** Those that the system serves. */
  readonly workloads?: readonly string[] | undefined;
  /** Where hearsay is installed, relative to the file. */
  readonly packageDir: string;
}

export function newSuiteText({ options, build, scenarios, workloads = [], packageDir }: NewSuite): string {
  const entries = Object.entries(scenarios);
  const document = new Document(
    {
      build,
      ...options,
      timeLimit: limitText(DEFAULT_LIMIT_MS),
      acceptOldFailures: options.system !== undefined || undefined,
      noEffect: USUAL_NO_EFFECT,
      scenarios: supportedOf(scenarios),
      capacity:
        options.program === undefined
          ? { members: 100, ...(options.system !== undefined && firstEstimate(options, workloads)) }
          : undefined,
    },
    { aliasDuplicateObjects: false },
  );
  document.commentBefore = ` yaml-language-server: $schema=${packageDir}/hearsay.schema.json\n Reference: ${packageDir}/docs/reference/configuration.md`;
  const comments: Record<string, readonly string[]> = {
    profile:
      options.profile === 'quick'
        ? ['Timeouts are shortened. For the real ones, write production and measure again.']
        : [],
    timeLimit: [LIMIT_COMMENT],
    acceptOldFailures: ['With --against, a failure is repeated on both builds, and a known or flaky one passes.'],
    noEffect: ['With --against, a change to any other file must change the build. These are .gitignore patterns.'],
    scenarios: [
      `Run them: ${installedPrefix()} test`,
      `Measure them again, and get new thresholds: ${installedPrefix()} init`,
      ...entries.flatMap(([name, each]) => (typeof each === 'string' ? `${name} is left out: ${oneLine(each)}` : [])),
    ],
    capacity: [
      `Estimate a larger cluster: ${installedPrefix()} capacity --file hearsay.yaml`,
      ...(options.system === undefined ? [] : ['Write your own members, rate and messageSize; each takes a list.']),
    ],
  };
  for (const { key, value } of (document.contents as YAMLMap<Scalar<string>>).items) {
    key.commentBefore = (comments[key.value] ?? []).flatMap((text) => wrapped(' ', text)).join('\n');
    key.spaceBefore = isMap(value);
  }
  layOut(document);
  return document.toString(FORMAT);
}

/** A new key stands before the scenarios. */
function withKey(text: string, name: string, value: string | number, comment: string): string {
  const document = parseDocument(text.replace(/\r\n?/g, '\n'), { merge: true });
  const root = document.contents as YAMLMap<Scalar<string>>;
  if (root.has(name)) document.set(name, value);
  else {
    const key = Object.assign(new Scalar(name), { commentBefore: ` ${comment}` });
    const place = root.items.findIndex((item) => item.key.value === 'scenarios');
    root.items.splice(place, 0, new Pair(key, new Scalar(value)));
  }
  return document.toString(FORMAT);
}

export const withTimeLimit = (text: string, ms: number): string =>
  withKey(text, 'timeLimit', limitText(ms), LIMIT_COMMENT);

export const withParallel = (text: string, clusters: number): string =>
  withKey(text, 'parallel', clusters, 'The time limit was fitted to this many clusters at once.');

/** Keeps comments, expected failures, and the SLOs for which nothing is proposed. `suite` is what `text` describes. */
export function withProposals(
  text: string,
  suite: Suite,
  proposals: ReadonlyMap<string, Proposal>,
  shared?: readonly ProposedSlo[],
): string {
  const lines = text.split(/\r\n?|\n/).filter((line) => !line.trimStart().startsWith(`#${NOTE}`));
  const document = parseDocument(lines.join('\n'), { merge: true });
  const root = document.contents as YAMLMap<Scalar<string>>;
  const scenarios = ownMap(document, root, 'scenarios');
  // An SLO file at the top is the user's, so each scenario then gets the shared thresholds.
  const isFile = isScalar(root.get('slo', true));
  if (!isFile && shared !== undefined) replaceShared(document, root, shared);
  for (const scenario of suite.scenarios) {
    const proposal = proposals.get(scenario.name);
    if (proposal === undefined) continue;
    const slos = [...((isFile && shared) || []), ...proposal.slos];
    applyProposal(document, ownMap(document, scenarios, scenario.name), scenario, { ...proposal, slos });
  }
  return document.toString(FORMAT);
}

/** Switches off the inherited SLOs that these scenarios did not meet, since they were written for other scenarios. */
export function withoutUnmetSlos(text: string, suite: Suite, added: ReadonlyMap<string, Proposal>): string {
  const unmet = suite.scenarios.flatMap(({ name, sharedSlos }) =>
    sharedSlos.filter((slo) => added.get(name)?.unmet?.includes(slo.name)).map((slo) => [name, slo.name] as const),
  );
  if (unmet.length === 0) return text;
  const document = parseDocument(text, { merge: true });
  const scenarios = ownMap(document, document.contents as YAMLMap, 'scenarios');
  const comment = ` ${REVIEW}: the measured runs did not meet the threshold at the top of the file`;
  for (const [name, slo] of unmet)
    ownMap(document, ownMap(document, scenarios, name), 'slo').set(slo, Object.assign(new Scalar(false), { comment }));
  return document.toString(FORMAT);
}

/** Also removes those that were proposed earlier, since a scenario that was added since may have such failures. */
function replaceShared(document: Document, root: YAMLMap<Scalar<string>>, shared: readonly ProposedSlo[]): void {
  const old = root.get('slo', true);
  if (isMap(old))
    old.items = old.items.filter(({ value }) => !(isScalar(value) && value.comment?.startsWith(` ${ZERO_COMMENT}`)));
  if (shared.length > 0) setThresholds(sharedSloMap(document, root), shared);
  else if (isMap(old) && old.items.length === 0) root.delete('slo');
}

/** A new mapping stands before the scenarios. */
function sharedSloMap(document: Document, root: YAMLMap<Scalar<string>>): YAMLMap {
  if (!root.has('slo')) {
    const commentBefore = ' These apply to every scenario. No measured run had any of these failures.';
    const key = Object.assign(new Scalar('slo'), { commentBefore, spaceBefore: true });
    const place = root.items.findIndex((item) => item.key.value === 'scenarios');
    root.items.splice(place, 0, new Pair(key, new YAMLMap(document.schema)));
  }
  return ownMap(document, root, 'slo');
}

function setThresholds(map: YAMLMap, slos: readonly ProposedSlo[]): void {
  for (const { name, threshold, comment } of slos)
    map.set(name, Object.assign(new Scalar(threshold), { type: Scalar.QUOTE_DOUBLE, comment: ` ${oneLine(comment)}` }));
}

function applyProposal(document: Document, entry: YAMLMap, scenario: Scenario, proposal: Proposal): void {
  const { slos, expect, notes, problem } = proposal;
  if (slos.length > 0) {
    const map = ownMap(document, entry, 'slo');
    // These come from an SLO file.
    for (const [name, written] of thresholdsByName(scenario.slos)) if (!map.has(name)) map.set(name, written);
    setThresholds(map, slos);
  }
  for (const { property } of expect) {
    const forms = [...scenario.expect, ...expect].filter((each) => each.property === property);
    ownMap(document, entry, 'expect').set(
      property,
      document.createNode(forms.map(({ form, reason }) => ({ form, reason }))),
    );
  }
  entry.commentBefore = [
    ...(entry.commentBefore?.split('\n') ?? []),
    ...[...(problem === undefined ? [] : [`${REVIEW}: ${problem}`]), ...notes].map((note) => NOTE + oneLine(note)),
  ].join('\n');
}

/** Returns a block mapping under the key. One that is an alias or was merged in is copied. */
function ownMap(document: Document, parent: YAMLMap, name: string): YAMLMap {
  const key = parent.items.find(({ key }) => isScalar(key) && (key.source ?? key.value) === name)?.key ?? name;
  const node: unknown = parent.get(key, true);
  const copy: unknown = isMap(node)
    ? node
    : document.createNode(parent.toJS(document)[name], { aliasDuplicateObjects: false });
  const map = isMap(copy) ? copy : new YAMLMap(document.schema);
  parent.set(key, map);
  parent.flow = false;
  map.flow = false;
  return map;
}
