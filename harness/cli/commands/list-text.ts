/** The terminal output of `hearsay list`: an index of all names, an overview of one kind, and full entries. */

import type { MetricSpec } from '../../../domain/facts/metrics/declaration.ts';
import { metricFields } from '../../../domain/facts/metrics/describe-metric.ts';
import { DEFAULT_CLAIM_SOURCE } from '../../../domain/model/claims/channel-claims.ts';
import { STATISTICS } from '../../../domain/model/results/measurements.ts';
import { type Terminal, widthOf, wrap } from '../../../reports/terminal/layout.ts';
import { type Catalogue, KINDS, type Kind, type ProtocolEntry } from './list-catalogue.ts';

// The metrics in `hearsay list`.

const METRIC_FORM = 'in an SLO file: KEY, KEY.STATISTIC, or SCOPE/KEY.STATISTIC';

/** Prints a whole declaration. */
function declarationLines(spec: MetricSpec, terminal: Terminal): string[] {
  const statistics = spec.shape === 'distribution' ? [['statistics', STATISTICS.join(', ')] as const] : [];
  return [
    `${terminal.paint('bold', spec.name)}: ${spec.title}`,
    ...wrap('  ', spec.doc, terminal),
    ...[...metricFields(spec), ...statistics].flatMap(([label, text]) => wrap(`  ${label}: `, text, terminal, 4)),
  ];
}

/** Prints each metric's key, name, unit and sentence. */
function overviewLines(specs: readonly MetricSpec[], terminal: Terminal): string[] {
  const entries = specs.flatMap(({ name, title, unit, shape, doc }) => [
    `${terminal.paint('bold', name)}: ${title} (${unit}${shape === 'distribution' ? ', distribution' : ''})`,
    ...wrap('    ', doc, terminal),
  ]);
  return [METRIC_FORM, '', ...entries];
}

const HEADINGS: Readonly<Record<Kind, string>> = {
  protocols: 'PROTOCOLS (--protocol NAME)',
  systems: 'SYSTEMS (--system NAME; node stands for --program COMMAND)',
  workloads: 'WORKLOADS (--workload NAME)',
  scenarios: 'PRESETS (--scenario NAME)',
  faults: 'FAULTS (--NAME)',
  properties: 'PROPERTIES',
  metrics: 'METRICS (for --slo)',
};

/** Formats `catalogue`, which has already been filtered by `names`. */
export function catalogueText(catalogue: Catalogue, names: readonly string[], terminal: Terminal): string {
  const isOverview = names.every((name) => KINDS.some((kind) => kind === name));
  const sections = KINDS.filter((kind) => catalogue[kind].length > 0).map((kind) => {
    const heading = terminal.paint('bold', HEADINGS[kind]);
    if (!isOverview) return [heading, ...DETAILS[kind](catalogue, terminal)];
    if (names.length > 0 && kind === 'metrics') return [heading, ...overviewLines(catalogue.metrics, terminal)];
    return [heading, ...summaryLines(summariesOf(catalogue, kind), names.length === 0, terminal)];
  });
  const kindHint = names.length === 0 ? '; hearsay list faults shows one kind in full' : '';
  if (isOverview) sections.push([`hearsay list NAME explains one entry${kindHint}`]);
  return sections.map((lines) => lines.join('\n')).join('\n\n');
}

type NamedSummary = readonly [name: string, summary: string];

function summariesOf(catalogue: Catalogue, kind: Kind): NamedSummary[] {
  if (kind === 'metrics') return catalogue.metrics.map(({ name, title }) => [name, title]);
  if (kind === 'properties') return catalogue.properties.map(({ name, doc }) => [name, doc]);
  if (kind === 'faults') return catalogue.faults.map(({ type, doc }) => [type, doc]);
  return catalogue[kind].map(({ name, summary }) => [name, summary]);
}

function summaryLines(rows: readonly NamedSummary[], isIndex: boolean, terminal: Terminal): string[] {
  const width = Math.max(...rows.map(([name]) => name.length));
  return rows.flatMap(([name, summary]) => {
    const prefix = `  ${name.padEnd(width)}  `;
    return isIndex ? prefix + truncate(summary, widthOf(terminal) - prefix.length) : wrap(prefix, summary, terminal);
  });
}

/** Truncates `text` to `width`, at a word boundary if possible. */
function truncate(text: string, width: number): string {
  if (text.length <= width) return text;
  const prefix = text.slice(0, width - ' ...'.length);
  return `${prefix.slice(0, Math.max(prefix.lastIndexOf(' '), width / 2))} ...`;
}

type Window = readonly [from: number, until: number];

const percentages = ([from, until]: Window): string => `${Math.round(100 * from)}-${Math.round(100 * until)}%`;

/** Formats a fault's default window, which is given as fractions of `--time`, and that for a real system. */
export const windowText = (window: Window, ofSystem: Window | undefined): string =>
  percentages(window) + (ofSystem === undefined ? '' : ` (a real system: ${percentages(ofSystem)})`);

const DETAILS: Readonly<Record<Kind, (catalogue: Catalogue, terminal: Terminal) => string[]>> = {
  protocols: ({ protocols, suite }, terminal) => [
    `suite stands for ${suite.join(', ')}`,
    ...protocols.flatMap((protocol) => subjectLines(protocol, terminal)),
  ],
  systems: ({ systems }, terminal) => systems.flatMap((system) => subjectLines(system, terminal)),
  workloads: ({ workloads }, terminal) =>
    workloads.flatMap(({ name, summary, operations }) =>
      entryLines(
        name,
        summary,
        operations.map(({ f, doc }) => `  ${f}: ${doc}`),
        terminal,
      ),
    ),
  scenarios: ({ scenarios }, terminal) =>
    scenarios.flatMap(({ name, summary, nodes, protocols }) =>
      entryLines(name, summary, [`  ${nodes.usual} members run ${protocols.join(', ')}`], terminal),
    ),
  faults: ({ faults }, terminal) =>
    faults.flatMap(({ flag, doc, heal, defaultWindow, systemWindow }) =>
      entryLines(
        flag,
        doc,
        [`  default window: ${windowText(defaultWindow, systemWindow)} of --time`, `  heal: ${heal}`],
        terminal,
      ),
    ),
  properties: ({ properties }, terminal) =>
    properties.flatMap(({ name, doc, claimedBy, forms }) => {
      const scope = claimedBy.length > 0 ? `  claimed by: ${claimedBy.join(', ')}` : '  checked for every subject';
      const formLines = forms.map(
        (form, index) => `  form ${form.name}${index === 0 ? ' (default)' : ''}: ${form.doc}`,
      );
      return entryLines(name, doc, [scope, ...formLines], terminal);
    }),
  metrics: ({ metrics }, terminal) => [
    METRIC_FORM,
    ...metrics.flatMap((spec) => ['', ...declarationLines(spec, terminal)]),
  ],
};

/** Wraps an entry. Each of `details` keeps its own indentation. */
function entryLines(name: string, summary: string, details: readonly string[], terminal: Terminal): string[] {
  const [first = '', ...rest] = wrap('', `${name}: ${summary}`, terminal, 4);
  const wrapped = details.flatMap((line) => {
    const indent = line.length - line.trimStart().length;
    return wrap(' '.repeat(indent), line.trimStart(), terminal, indent + 4);
  });
  return ['', first.replace(name, () => terminal.paint('bold', name)), ...rest, ...wrapped];
}

const section = (title: string, items: readonly string[]): string[] =>
  items.length === 0 ? [] : [`  ${title}:`, ...items.map((item) => `    ${item}`)];

function subjectLines(subject: ProtocolEntry, terminal: Terminal): string[] {
  const { name, summary, role, source, workloads, memberRoles = {}, operatorSteps, claims, settings } = subject;
  const details = [
    `  role: ${role}`,
    `  source: ${source}`,
    `  workloads: ${workloads.join(', ')}`,
    ...section(
      'member roles (--kill ROLE)',
      Object.entries(memberRoles).map((entry) => entry.join(': ')),
    ),
    ...section(
      'operator actions (--operator STEP)',
      operatorSteps.map(({ step, summary }) => `${step}: ${summary}`),
    ),
    ...section(
      'claims',
      claims.map(
        ({ property, strength, statement, source }) =>
          `${property} (${source.startsWith(`${DEFAULT_CLAIM_SOURCE}:`) ? 'default' : strength}): ${statement}`,
      ),
    ),
    ...toleranceOf(subject),
    ...section(
      'settings (with --profile production)',
      settings.map(
        (each) =>
          `${each.name} = ${each.default}${each.quick === each.default ? '' : ` (quick: ${each.quick})`}: ${each.doc.replace(/\.?$/, '.')} Accepts ${each.accepts}.`,
      ),
    ),
  ];
  return entryLines(name, summary, details, terminal);
}

/**
 * Formats the maximum number of Byzantine members (`most`) by cluster size, as in `1 of 4, 2 of 7 members`, for default
 * settings. Adds the counts with signing if they differ.
 */
function describeTolerated(byzantineMembers: ProtocolEntry['tolerates'][number]['byzantineMembers']): string {
  const list = (maxOf: (entry: (typeof byzantineMembers)[number]) => number) =>
    `${byzantineMembers.map((entry) => `${maxOf(entry)} of ${entry.n}`).join(', ')} members`;
  const unsigned = list((entry) => entry.most);
  const signed = list((entry) => entry.mostSigned);
  if (unsigned === signed) return unsigned;
  return byzantineMembers.every((entry) => entry.most === 0)
    ? `only with signed = true: ${signed}`
    : `${unsigned}; with signed = true ${signed}`;
}

/**
 * Describes how many Byzantine members are tolerated for each behaviour, and lists the behaviours that are not
 * tolerated.
 */
function toleranceOf({ byzantineBehaviours, tolerates, claims, floodPerSecondAndPeer }: ProtocolEntry): string[] {
  if (byzantineBehaviours.length === 0) return ['  Byzantine members: not simulated for this protocol'];
  const rate = `flood (${floodPerSecondAndPeer} messages/s to each peer)`;
  const listBehaviours = (names: readonly string[]) =>
    names.map((name) => (name === 'flood' && floodPerSecondAndPeer !== undefined ? rate : name)).join(', ');
  const isClaimed = (name: string): boolean => claims.some(({ property }) => property === name);
  const lines = tolerates.flatMap(({ behaviours, properties, statement, byzantineMembers }) => [
    `${behaviours === 'all' ? `any behaviour (${listBehaviours(byzantineBehaviours)})` : listBehaviours(behaviours)}: ${describeTolerated(byzantineMembers)}`,
    `  holds: ${properties.filter(isClaimed).join(', ')}; ${statement}`,
  ]);
  const tolerated = tolerates.flatMap(({ behaviours }) => (behaviours === 'all' ? byzantineBehaviours : behaviours));
  const untolerated = byzantineBehaviours.filter((name) => !tolerated.includes(name));
  if (untolerated.length > 0) lines.push(`${listBehaviours(untolerated)}: none`);
  return section('maximum Byzantine members tolerated', lines);
}
