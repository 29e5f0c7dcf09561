/**
 * Runs random suites in the simulator, and reads the figures from the text of every format, as it was stored and as
 * `check` renders it again. A figure must have one value wherever it is shown.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import { enterProject } from '../../app/subjects/project.testkit.ts';
import { callCli, callCliWithEnv } from '../../cli/call-cli.testkit.ts';
import { mutantScript } from './mutant-protocol.testkit.ts';
import { seedCount } from './scenario.testkit.ts';
import { captures, firstScreens, fromMarkdown, fromMarkup, junitCases, type Surfaces } from './surfaces.testkit.ts';

// --- random suites ---

const clause = fc.constantFrom('', ' in 1 of 2 runs', ' in 2 of 3 runs');
const below = (...limits: string[]) =>
  fc.tuple(fc.constantFrom(...limits), clause).map(([limit, runs]) => `< ${limit}${runs}`);
const time = below('20ms', '400ms', '1.4s', '5s', '60s');
const bandwidth = { bytes_per_member_second: below('500 B/s', '1 MB/s'), peak_bytes_per_second: below('1.5 kB/s') };
const common = { ...bandwidth, 'convergence_ms.max': time };
const ofViews = { ...common, 'detection_ms.max': time, 'detection_ms.p50': time };
const ofData = {
  ...common,
  'write_all_ms.max': time,
  'write_all_ms.p95': fc.oneof(time, fc.constant('< 2s over all runs')),
  write_outage_ms: time,
  read_outage_ms: time,
  lost_keys: below('1'),
};

const BUGS = {
  views: ['swimNeverRefutes', 'swimNeverDetects', 'swimForgetsDead'],
  data: ['antiEntropyDropsKey', 'antiEntropyTakesOlder', 'antiEntropyInvents'],
};

const versionsOf = (names: string[], bugs: string[]): string[] => [
  ...names.flatMap((name) => [name, `textbook/${name}`]),
  ...bugs.map((name) => `./${name}.mjs`),
];

/** Short faults and protocols with bugs censor values. */
const scenarioOf = (protocols: string[], slos: Record<string, fc.Arbitrary<string>>) =>
  fc.record(
    {
      protocol: fc.constantFrom(...protocols),
      members: fc.integer({ min: 3, max: 5 }),
      time: fc.constantFrom('3s', '6s', '8s'),
      runs: fc.integer({ min: 2, max: 3 }),
      kill: fc.constant('one'),
      slo: fc.record(slos, { requiredKeys: ['bytes_per_member_second'] }),
      partition: fc.constant(true),
      pause: fc.constantFrom(undefined, 'one'),
      loss: fc.constantFrom(undefined, '10%', '40%'),
    },
    { requiredKeys: ['protocol', 'members', 'time', 'runs', 'kill', 'slo'] },
  );

const SUITES = fc.record({
  views: scenarioOf(versionsOf(['swim', 'cassandra', 'consul'], BUGS.views), ofViews),
  data: scenarioOf(versionsOf(['anti-entropy', 'push'], BUGS.data), ofData),
});

// --- tables ---

interface Row {
  /** The cells before the figures. */
  readonly label: string;
  readonly cells: readonly (readonly [column: string, text: string])[];
}

const rowOf = (heads: readonly string[], cells: readonly string[], labels: number, key = ''): Row => ({
  label: [...cells.slice(0, labels), key].join(' '),
  cells: cells.map((cell, index) => [heads[index] ?? '', cell] as const).slice(labels),
});

/** A cell ends where its column's head does. */
function terminalRows(text: string): Row[] {
  const cellsOf = (line: string) => [...line.matchAll(/\S+(?: \S+)*/g)];
  return captures(text, /^((?:Latency|Bandwidth per|SLOs|Scenario).*(?:\n .*)+)/gm).flatMap((table) => {
    const [head = '', ...lines] = table.split('\n');
    const columns = new Map(cellsOf(head).map(({ 0: name, index }) => [index + name.length, name]));
    return lines
      .filter((line) => /^ {2}\S.*\S {2}/.test(line))
      .map((line) => {
        const all = cellsOf(line).map(({ 0: cell, index }, at) => [at ? columns.get(index + cell.length) : '', cell]);
        const label = all.flatMap(([column, cell]) => (column || /^[✓✗?-]+$/.test(cell ?? '') ? [] : cell)).join(' ');
        return { label, cells: all.flatMap(([column, cell = '']) => (column ? [[column, cell] as const] : [])) };
      });
  });
}

function pageRows(page: string): Row[] {
  return captures(page, /<table[^>]*>(.*?)<\/table>/gs).flatMap((table) => {
    const [head = '', ...rows] = captures(table.replace(/<small>.*?<\/small>/g, ''), /<tr[^>]*>(.*?)<\/tr>/gs);
    const cellsOf = (row: string) => captures(row, /<t[hd]\b[^>]*>(.*?)<\/t[hd]>/gs).map(fromMarkup);
    const heads = cellsOf(head);
    if (!['metric', 'per member', 'scenario'].includes(heads[0] ?? '')) return [];
    const labels = heads[1] === 'key' ? 2 : 1;
    return rows.map((row) => rowOf(heads, cellsOf(row), labels, /^<th [^>]*title="([^"]*)"/.exec(row)?.[1]));
  });
}

function markdownRows(markdown: string): Row[] {
  return captures(markdown, /((?:^\|.*\n)+)/gm).flatMap((table) => {
    const cellsOf = (line: string) => line.slice(2, -2).split(' | ');
    const [heads = [], , ...rows] = table.trim().split('\n').map(cellsOf);
    const plain = (cell: string): string => fromMarkdown(cell.replace(/<br>.*/, ''));
    return rows.map((cells) => rowOf(heads, cells.map(plain), heads[0] === '' ? 2 : 1));
  });
}

// --- figures ---

type Figure = readonly [name: string, value: string];

const NUMBER = String.raw`\d+(?:[.,]\d+)*(?: ?(?:[µm]?s|min|[kM]?B/s)\b)?`;
const VALUE = `(?:> )?${NUMBER}(?:(?:-| to )${NUMBER})?`;
const SLO_COLUMNS: Readonly<Record<string, string>> = { worst: 'value', measured: 'value' };

function figuresOfRow({ label, cells }: Row): Figure[] {
  const columns = cells.map(([column]) => column.toLowerCase());
  const title = label.replace(/^[✓✗?!-] /, '').trim();
  const key = title.split(' ').at(-1);
  const nameOf = (column: string): string | undefined => {
    if (columns.includes('threshold')) return `${key} ${SLO_COLUMNS[column] ?? column}`;
    if (columns.includes('never')) return `latency ${key} ${column}`;
    if (columns.includes('sent mean')) return `bandwidth ${title} ${column}`;
    return columns.includes('valid runs') ? `scenario ${title} ${column}` : undefined;
  };
  return cells.flatMap(([column, text]): Figure[] => {
    const name = nameOf(column.toLowerCase());
    const value = text.replace(/^\*|^\S+ (?=valid|invalid|unknown|failed)/, '');
    return name === undefined || ['', '-', '–'].includes(value) ? [] : [[name, value]];
  });
}

/** Each group of a pattern is a figure. `$` in its name stands for the first group, which is a metric. */
const PHRASES: readonly (readonly [pattern: string, ...names: string[]])[] = [
  [String.raw`\(([\w.]+)\): measured (${VALUE})[^,]*, threshold (< ${VALUE})`, '', '$ value', '$ threshold'],
  [
    String.raw`\(([\w.]+)\): (< ${VALUE}) was met in (\d+ of \d+) runs?; required: (all|\d+ of \d+)`,
    '',
    '$ threshold',
    '$ met in',
    '$ required',
  ],
  [String.raw`\(([\w.]+)\): [^:]*was met in [^:]*: [^:]*worst run: measured (${VALUE})`, '', '$ value'],
  [String.raw`([\w.]+) (< ${VALUE}) in (\d+ of \d+) runs?[,)]`, '', '$ threshold', '$ met in'],
  [`write outage (${VALUE}) \\(write_outage_ms\\)`, 'write_outage_ms value'],
  [`read outage (${VALUE}) \\(read_outage_ms\\)`, 'read_outage_ms value'],
  [`sent on average; peak (${VALUE})`, 'bandwidth total sent peak'],
  [`(${VALUE}) at peak`, 'bandwidth total sent peak'],
  [`Cost per member (${VALUE})`, 'bandwidth total sent mean'],
  [`write outage (${VALUE}) in which`, 'write_outage_ms value'],
  [`read outage (${VALUE}) in which`, 'read_outage_ms value'],
  [`convergence (${VALUE}) from the end`, 'latency convergence_ms max'],
  [`partition recovery (${VALUE}) from the end`, 'latency merge_ms max'],
  [`failure detection (${VALUE}) from a crash`, 'latency detection_ms max'],
  [`rejoin (${VALUE}) from a restart`, 'latency return_ms max'],
  [`refutation (${VALUE}) to clear`, 'latency refutation_ms max'],
  [String.raw`(\d+) of (\d+) runs? valid`, 'valid runs', 'runs'],
  [String.raw`(?:Valid|valid runs:) (\d+) of (\d+)\b`, 'valid runs', 'runs'],
  [String.raw`(\d+) of (\d+) runs? invalid`, 'invalid runs', 'runs'],
  [String.raw`Runs (\d+) valid`, 'valid runs'],
  [String.raw`(\d+) invalid, (\d+) unknown`, 'invalid runs', 'unknown runs'],
  [String.raw`Properties (\d+) holds? in every`, 'properties held'],
  [String.raw`(\d+) of (\d+) properties hold`, 'properties held', 'properties'],
  [String.raw`(\d+) of (\d+) properties violated`, 'properties violated', 'properties'],
  [String.raw`: (\d+) (?:default )?properties hold`, 'properties held'],
  [String.raw`(\d+ of \d+) SLOs? missed`, 'SLOs missed'],
  [String.raw`exit code (\d+)`, 'exit code'],
  [String.raw`(\d+) more findings?`, 'more findings'],
];

function figuresOfText(text: string): Figure[] {
  return PHRASES.flatMap(([pattern, ...names]) =>
    [...text.replace(/\s+/g, ' ').matchAll(new RegExp(pattern, 'g'))].flatMap(([, ...groups]) =>
      names.flatMap((name, at): Figure[] => (name ? [[name.replace('$', groups[0] ?? ''), groups[at] ?? '']] : [])),
    ),
  );
}

function figuresOfJunit(junit: string): Figure[] {
  const ofSlos = junitCases(junit).flatMap(({ group, name, message }) => {
    const [metric] = name.split(' ');
    const tally = captures(message, /runs that met it: (\d+ of \d+)/g).map((met): Figure => [`${metric} met in`, met]);
    return group === 'slo' ? [...figuresOfText(`(${metric}): ${message}`), ...tally] : figuresOfText(message);
  });
  return [...ofSlos, ...captures(junit, /"exitCode" value="(\d+)"/g).map((code): Figure => ['exit code', code])];
}

/** A remark on an SLO counts the samples of the latency table, unless it says that it is about one run. */
const figuresOfRemarks = (page: string): Figure[] =>
  [...fromMarkup(page).matchAll(/ (\w+)\.\w+ [^\n]*?(\d+) of (\d+) samples? never completed[.;]/g)].flatMap(
    ([, key, never = '', count = '']) => [
      [`latency ${key} never`, never] as const,
      [`latency ${key} n`, count] as const,
    ],
  );

type Scope = 'run' | 'series' | 'suite';

/** An SLO shows the worst run, which has the maximum of all runs but not their median. */
function canonical(name: string, scope: Scope): string {
  const statistics = scope === 'run' ? /^(\w+)\.(max|p50) value$/ : /^(\w+)\.(max) value$/;
  if (name === 'peak_bytes_per_second value') return 'bandwidth total sent peak';
  if (name === 'bytes_per_member_second value' && scope === 'run') return 'bandwidth total sent mean';
  return name.replace(statistics, 'latency $1 $2');
}

class Figures {
  readonly #seen = new Map<string, { readonly where: string; readonly value: string }[]>();
  readonly #scope: Scope;

  constructor(scope: Scope) {
    this.#scope = scope;
  }

  add(where: string, figures: readonly Figure[]): void {
    for (const [name, value] of figures) {
      this.#seen.getOrInsertComputed(name, () => []).push({ where, value });
      const alias = canonical(name, this.#scope);
      // An SLO shows further digits of a value that would otherwise look equal to its threshold.
      const rounded = value.replace(/\d+\.\d+/g, (digits) => String(Number(Number(digits).toPrecision(3))));
      if (alias !== name) this.#seen.getOrInsertComputed(alias, () => []).push({ where, value: rounded });
    }
  }

  addSurfaces(prefix: string, { terminal = '', page = '', markdown = '', junit = '' }: Partial<Surfaces>): void {
    const read = (rows: readonly Row[], text: string): Figure[] => [
      ...rows.flatMap(figuresOfRow),
      // The phrases of a suite are about its scenarios.
      ...figuresOfText(text).filter(([name]) => this.#scope !== 'suite' || /exit code|more findings/.test(name)),
    ];
    this.add(`${prefix}terminal`, read(terminalRows(terminal), terminal));
    this.add(`${prefix}page`, read(pageRows(page), fromMarkup(page)));
    this.add(`${prefix}page`, figuresOfRemarks(page));
    this.add(`${prefix}markdown`, read(markdownRows(markdown), fromMarkdown(markdown)));
    this.add(`${prefix}junit`, figuresOfJunit(junit));
  }

  addOrder(surfaces: Surfaces): void {
    for (const [where, titles] of Object.entries(firstScreens(surfaces))) {
      expect(titles.length).toBeLessThanOrEqual(5);
      this.add(where, [['findings', titles.join(' | ')]]);
    }
  }

  placesOf(name: string): string[] {
    return [...new Set(this.#seen.get(name)?.map(({ where }) => where))];
  }

  get conflicts(): string[] {
    return [...this.#seen].flatMap(([name, all]) =>
      new Set(all.map(({ value }) => value)).size === 1
        ? []
        : `${name}: ${[...new Set(all.map(({ where, value }) => `${where} has ${value}`))].join(', ')}`,
    );
  }
}

/** The violated properties, in the order of the page's findings and in that of JUnit. */
function violationOrders({ page, junit }: Surfaces, scope: Scope): [string[], string[]] {
  const cases = junitCases(junit).filter(({ group }) => group === 'property');
  const items = captures(page.split('</header>')[0] ?? '', /<li class="invalid"><span [^>]*>.<\/span> (<b>.*?<\/p>)/g);
  const inRuns = /in \d+ of \d+ runs? \(([\w-]+)\)/g;
  const failure = cases.find(({ isFailure }) => isFailure);
  if (scope === 'series') return [captures(items.join(), inRuns), captures(failure?.text ?? '', inRuns)];
  // The violations of a scenario's run are skipped cases, like its other findings.
  const onPage = captures(items.join(), /<\/b><p class="witness">([\w-]+)/g);
  return [onPage, cases.map(({ name }) => name.split(/[ ,]/)[0] ?? '').filter((name) => onPage.includes(name))];
}

const read = (dir: string, file: string): string => readFileSync(join(dir, file), 'utf8');
const FORMATS = ['terminal', 'page', 'markdown', 'junit'];

async function storedFigures(dir: string, scope: Scope, protocol: string): Promise<Figures> {
  const environment = { HEARSAY_PROTOCOLS: protocol.endsWith('.mjs') ? protocol : '' };
  if (read(dir, 'report.html').includes('writes the whole report'))
    await callCliWithEnv(environment, 'check', dir, '--write');
  const { code, stdout: markdown, stderr } = await callCliWithEnv(environment, 'check', dir, '--markdown');
  expect(code, stderr).toBeLessThanOrEqual(3);
  const terminal = stderr.replace(/^run \d+ of .*\n/gm, '');
  const surfaces = { terminal, markdown, page: read(dir, 'report.html'), junit: read(dir, 'junit.xml') };
  const figures = new Figures(scope);
  figures.addSurfaces('', surfaces);
  figures.addSurfaces('stored ', { markdown: read(dir, 'summary.md') });
  figures.addOrder(surfaces);
  const [onPage, inJunit] = violationOrders(surfaces, scope);
  expect(inJunit, `violations of ${dir}`).toEqual(onPage);
  // A change of layout must not make the comparison vacuous.
  for (const name of ['bytes_per_member_second value', 'bytes_per_member_second threshold', 'exit code'])
    expect(figures.placesOf(name), `${name} of ${dir}`).toEqual(expect.arrayContaining(FORMATS));
  for (const name of ['latency convergence_ms max', 'bandwidth total sent peak'])
    expect(figures.placesOf(name), `${name} of ${dir}`).toEqual(expect.arrayContaining(FORMATS.slice(0, 3)));
  return figures;
}

/** The parts of a suite's page that are about all scenarios: its heading, its table of them, and its findings. */
const overviewOf = (page: string): string =>
  page
    .match(/<header.*?(?=<div class="screen">)|<section id="scenarios">.*?<\/table>|<div id="findings">.*/gs)
    ?.join('') ?? '';

/** Adds what the suite's surfaces say about one scenario. */
function addScenario(figures: Figures, name: string, { terminal, page, junit }: Surfaces): void {
  const part = (text: string, pattern: string): string => text.match(new RegExp(pattern, 'gs'))?.join('\n') ?? '';
  const header = overviewOf(page);
  figures.addSurfaces("the suite's ", {
    terminal: part(terminal, `\n[✗?!] ${name}: [A-Z][a-z -]+: [^ ]+ (?:[<>&\\\\]|measured|not measured).*?\n\n`),
    page:
      part(header, `<b>${name}: [A-Z][a-z -]+: [^ ]+ (?:[<>&\\\\]|measured|not measured).*?</li>`) +
      part(page, `<section id="scenario-${name}">.*?</section>`),
    junit: part(junit, `<testsuite name="hearsay ${name} .*?</testsuite>`),
  });
  const cells = new Map(pageRows(header).flatMap(figuresOfRow));
  const [valid = '', runs = ''] = cells.get(`scenario ${name} valid runs`)?.split(' of ') ?? [];
  const held = cells.get(`scenario ${name} properties held`) ?? '';
  figures.add("the suite's table", Object.entries({ 'valid runs': valid, runs, 'properties held': held }));
  const notes = captures(fromMarkup(header), /^In ([\w, ]+: in the worst run: .*)/gm);
  for (const note of notes.filter((each) => /^all /.test(each) || each.split(':')[0]?.includes(name)))
    figures.add("the suite's note", figuresOfText(note));
}

test.each(Array.from({ length: seedCount(1, 4) }, (_, index) => index + 1))(
  'no figure of suite %i differs between the formats, or within one',
  async (seed) => {
    const scenarios = Object.fromEntries(
      (await fc.sample(fc.noBias(SUITES), { seed, numRuns: 1 })).flatMap(Object.entries),
    );
    enterProject({ 'hearsay.yaml': stringify({ cluster: 'sim', scenarios: JSON.parse(JSON.stringify(scenarios)) }) });
    for (const { protocol } of Object.values(scenarios)) {
      const [bug] = captures(protocol, /^\.\/(\w+)/g);
      const exported = "export default { ...Object.values(mutant)[0], name: 'tested' };";
      if (bug !== undefined) writeFileSync(protocol, `${await mutantScript(bug)}\n${exported}\n`);
    }
    const { code, stdout, stderr } = await callCli(
      'test',
      '--seed',
      String(seed),
      '--out',
      'out',
      '--parallel',
      '1',
      '--verbose',
    );
    expect(code, stderr).toBeLessThanOrEqual(3);
    const [page, markdown, junit] = [read('out', 'report.html'), read('out', 'summary.md'), read('out', 'junit.xml')];
    const surfaces = { terminal: stdout, page, markdown, junit };
    const suite = new Figures('suite');
    suite.addSurfaces('', { terminal: stdout.split(/\n(?=[✓✗?!] \w+\n)/)[0] ?? '', page: overviewOf(page), markdown });
    suite.add('process', [['exit code', String(code)]]);
    expect(suite.placesOf('scenario data valid runs')).toEqual(FORMATS.slice(0, 2));
    const conflicts = suite.conflicts;
    for (const [name, { protocol }] of Object.entries(scenarios)) {
      const series = await storedFigures(join('out', name), 'series', protocol);
      addScenario(series, name, surfaces);
      const run = await storedFigures(join('out', name, `run-${1 + (seed % 2)}`), 'run', protocol);
      conflicts.push(...series.conflicts.map((each) => `${name}: ${each}`));
      conflicts.push(...run.conflicts.map((each) => `a run of ${name}: ${each}`));
    }
    expect(conflicts).toEqual([]);
  },
);
