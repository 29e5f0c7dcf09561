import { describe, expect, it } from 'vitest';
import { logsOf, randomWord } from '../../../domain/facts/logs/logs.testkit.ts';
import type { Summary } from '../../../domain/slo/summary.ts';
import { outcomeJunit } from '../../../reports/junit.ts';
import { parseSuite } from '../suite/file/read-suite.ts';
import { suiteJson } from '../suite/output/suite-files.ts';
import { suitePage } from '../suite/output/suite-page.ts';
import { summarizeSuite } from '../suite/output/suite-summary.ts';
import { screenMarkdown } from '../suite/screen/markdown.ts';
import { screenOf } from '../suite/screen/screen.ts';
import { compareRuns, exitCodeOf } from './comparison.ts';
import { conclusion } from './comparison-text.ts';
import { eventFindings } from './event-findings.ts';
import { type Pair, pairedGate, sidesOf } from './paired-gate.testkit.ts';
import { outcomeOf, seriesMarkdown, summarizeSeries } from './series-summary.ts';

const logging = (text: string | false, member = 'n1') => ({ logs: logsOf({ [member]: `INFO up\n${text || ''}` }) });
const tenOf = (pairOf: (index: number) => Pair) => Array.from({ length: 10 }, (_, index) => pairOf(index));
const gateOf = (pairOf: (index: number) => Pair, minRuns?: number) => pairedGate(pairOf, 10, 9, minRuns);

const LOST = 'ERROR lost contact with n2\n';
const CHECKSUM = 'ERROR bad checksum in block 7\n';
const CAUSES = 'ERROR cannot append: refused\nERROR cannot vote: reset\nERROR cannot sync: refused\n';
const trace = (head: string, frame = 'clean (/a/b.js:1:2)') => `${head}\n    at ${frame}\n`;

describe('logs', () => {
  it.for([
    ['other words', LOST, 'ERROR peer n2 was unreachable'],
    ['other values', 'ERROR a.go:7: no /tmp/a/wal at 0xc0', 'ERROR b.go:9: no /var/b/wal at 0xd1'],
    ['another format', LOST, '{"level":"error","msg":"lost contact","peer":"n2"}'],
    ['an added cause', LOST + LOST, 'ERROR lost contact with n2: reset\nERROR lost contact with n2: timeout'],
    ['a raised level', 'WARN lost contact with n2', LOST],
    ['a renamed function', trace('TypeError: no entry'), trace('TypeError: no entry', 'sweep (/c/d.js:8:9)')],
    [
      'a statement that has taken the words of another',
      `${CAUSES}ERROR no copy: reset`,
      `${CAUSES}ERROR cannot sync: reset`,
    ],
    ['a removed error', LOST, ''],
    ['a new warning', '', 'WARN slow disk'],
  ] as const)('pass with the planned runs with %s', ([, old, now]) => {
    expect(gateOf(() => [logging(old), logging(now)], 6)).toMatchObject({ code: 0, pairs: { length: 6 } });
  });

  it.for<[string, (index: number) => Pair]>([
    ['beside a rewording', () => [logging(LOST), logging(`ERROR peer n2 was unreachable\n${CHECKSUM}`)]],
    ['that is a new cause', () => [logging(LOST), logging(`${LOST}ERROR lost contact with n2: corrupt`)]],
    [
      'with another cause, at another member',
      () => [
        logging('ERROR failed to push the state: timeout'),
        logging('ERROR failed to push the state: corrupt', 'n2'),
      ],
    ],
    [
      'that joins a known statement and a known cause, in place of another such pair',
      () => [logging(`${CAUSES}ERROR cannot append: reset`), logging(`${CAUSES}ERROR cannot vote: refused`)],
    ],
    ['in place of a rare one', (i) => [logging(i < 3 && LOST), logging(CHECKSUM)]],
    ['in place of a warning', () => [logging('WARN slow disk'), logging(CHECKSUM)]],
    ['in place of one with another count', () => [logging(LOST), logging(CHECKSUM.repeat(2))]],
    ["in place of another member's", () => [logging(LOST), logging(CHECKSUM, 'n2')]],
    ['with a stack, in place of one without', () => [logging(LOST), logging(trace('TypeError: no entry'))]],
    ['of another type', () => [logging(trace('IOError: no entry')), logging(trace('TypeError: no entry'))]],
    ['that one old run had too', (i) => [logging(i === 0 && CHECKSUM), logging(CHECKSUM)]],
    ['with a random name', (i) => [logging(''), logging(`ERROR session ${randomWord(i)} expired`)]],
    ['in a third of the runs', (i) => [logging(''), logging(i % 3 === 2 && CHECKSUM)]],
  ])('fail with an error %s', ([, pairOf]) => {
    expect(gateOf(pairOf).code).toBe(3);
  });

  it.for([
    '2027-01-01T07:10:37Z ERROR bus::NAME: TEXT',
    '[2027-01-01T07:10:37Z ERROR bus::NAME] TEXT',
    'ERROR:bus.NAME:TEXT',
    '07:10:37.937 [main] ERROR org.bus.TheNAME - TEXT',
    '{"level":"error","logger":"NAME","msg":"TEXT"}',
  ])('pass with other words or another logger, and fail with both: %s', (format) => {
    const line = (name: string, text: string) => logging(format.replace('NAME', name).replace('TEXT', text));
    const codeOf = (now: Pair[1]) => gateOf(() => [line('link', 'lost contact with n2'), now]).code;
    const harmless = [
      line('link', 'peer is gone'),
      line('gossip', 'lost contact with n2'),
      logging('ERROR peer is gone'),
    ];
    expect([...harmless, line('gossip', 'peer is gone')].map(codeOf)).toEqual([0, 0, 0, 3]);
  });

  it('fail with an error in 8 of 10 runs, among any number of scenarios and other errors', () => {
    const noise = (i: number) =>
      Array.from({ length: 50 }, (_, kind) => ((kind + i) % 5 < 2 ? `ERROR ${randomWord(kind)}\n` : '')).join('');
    const pairOf = (i: number): Pair => [logging(noise(i)), logging(noise(i) + (i % 10 < 8 ? CHECKSUM : ''))];
    expect(conclusion(pairedGate(pairOf, 10, 50).comparison)).toMatch(
      /^1 regression: new error "bad checksum in block" in \d+ of \d+ runs \(was 0 of/,
    );
    for (const sides of [sidesOf(tenOf(pairOf), 10, 50), sidesOf(tenOf(pairOf))]) {
      const comparison = compareRuns(...sides);
      expect(exitCodeOf(comparison)).not.toBe(0);
      expect(conclusion(comparison)).toContain('new error "bad checksum in block" in 8 of 10 runs (was 0 of 10)');
    }
  });

  it('name a lone panic, and repeat the plan of one that recurs', () => {
    const panicsIn =
      (...runs: number[]) =>
      (i: number): Pair => [logging(i === 1 && LOST), logging(runs.includes(i) && 'panic: no leader')];
    const { code, comparison } = gateOf(panicsIn(3), 6);
    expect([code, conclusion(comparison)]).toEqual([0, 'undecided: new panic "panic no leader"']);
    expect(compareRuns(...sidesOf(tenOf(panicsIn(0, 3)), 10)).newFailures).toMatchObject([
      { priority: 'finding', run: 1 },
    ]);
  });

  it('fail with an error that looks like a rewording while an old one is absent by chance', () => {
    const pairOf = (i: number): Pair => [
      logging(i % 2 === 0 && LOST),
      logging((i % 3 ? CHECKSUM : '') + (i > 6 && i % 2 ? LOST : '')),
    ];
    expect(compareRuns(...sidesOf(tenOf(pairOf).slice(0, 6), 6)).events.logs).toMatchObject([{ status: 'reworded' }]);
    expect(gateOf(pairOf, 6).code).toBe(3);
  });

  it('are said to be left out if one side lacks them, or has those of another version', () => {
    for (const old of [{}, { logs: { ...logsOf({}), version: 0 } }]) {
      const { code, comparison } = gateOf(() => [old, logging(CHECKSUM)]);
      expect([code, conclusion(comparison)]).toEqual([0, 'no regression; logs not compared']);
    }
  });
});

describe('acceptLogs', () => {
  const [before, after] = sidesOf(
    tenOf(() => [logging(''), logging(trace('ERROR "a b" \\ failed for n2: #x'))]),
    10,
  );
  const scenariosOf = (top: string) =>
    parseSuite(`protocol: swim\n${top}\nscenarios: { a: { acceptLogs: { other: x } }, b: { acceptLogs: false } }`, 'f')
      .scenarios;
  const codesWith = (top: string) =>
    scenariosOf(top).map(({ acceptedLogs }) => exitCodeOf(compareRuns(before, { ...after, acceptedLogs })));

  it('takes the hint, or a part of the line with other values, and accepts nothing else', () => {
    const hint = eventFindings(compareRuns(before, after).events)[0]?.evidence.at(-1)?.slice(2) ?? '';
    for (const top of [hint, 'acceptLogs: { failed for n7: known }']) expect(codesWith(top)).toEqual([0, 3]);
    expect(codesWith('acceptLogs: { failed to: known }')).toEqual([3, 3]);
  });

  it.for(['[a line]', '{ a line: }', '{ ".*": all }', 'true'])('refuses %s with its line', (value) => {
    expect(() => scenariosOf(`acceptLogs: ${value}`)).toThrow(/^f:2: /);
  });
});

it('quotes errors and warnings as text in every format', () => {
  const line = '<img src=x> [a](b) `c` | @d ]]>';
  const sides = sidesOf(
    tenOf(() => [logging(''), logging(`ERROR bad ${line}\nWARN odd ${line}`)]),
    10,
  );
  const [baseline, summary] = sides.map((side) => ({ ...side, ran: '' })) as unknown as [Summary, Summary];
  const series = summarizeSeries({ dir: undefined, baseline, summary, mode: 'gate' });
  const result = { dir: '', seed: '1', scenarios: [{ name: 'crash', series }], exitCode: 3 };
  const suite = summarizeSuite(result);
  const plain = summarizeSeries({ ...series.runs, mode: 'comparison' });
  for (const head of ['ERROR bad', 'WARN odd']) {
    for (const markup of [
      suitePage(suite, screenOf(result, suite), () => ({ wide: '<svg></svg>', narrow: '<svg></svg>' })),
      outcomeJunit(outcomeOf(series)),
    ]) {
      expect(markup).toContain(`${head} &lt;img`);
      expect(markup).not.toContain('<img');
    }
    for (const markdown of [
      ...(head === 'ERROR bad' ? [screenMarkdown(screenOf(result, suite))] : []),
      seriesMarkdown(series),
      seriesMarkdown(plain),
    ]) {
      expect(markdown).toContain(`\`\` ${head} ${line} \`\``);
      expect(markdown.replace(/`.*`/g, '')).not.toMatch(/<img|@d/);
    }
  }
  expect(suiteJson(result, suite).scenarios[0]?.logs).toMatchObject([{ status: 'regression' }, { status: 'listed' }]);
});

describe('outliers', () => {
  const peak = (bytes: number) => ({ figures: { peak_bytes_per_second: bytes } });

  it('are named', () => {
    const { code, comparison } = gateOf((i) => [peak(1000), peak(i === 3 ? 300_000 : 1000)], 6);
    expect(code).toBe(0);
    expect(conclusion(comparison)).toMatch(/^undecided: outlier of .*peak/);
    expect(eventFindings(comparison.events)[0]?.evidence[0]).toMatch(/^300 kB in run 4, seed 3/);
  });

  it('fail if they recur, although the median stays', () => {
    expect(gateOf((i) => [peak(1000), peak(i % 3 === 2 ? 300_000 : 1000)]).code).toBe(3);
  });

  it('are none if the old build has one too', () => {
    const { pairs, comparison } = gateOf((i) => [peak(i === 1 ? 200_000 : 1000), peak(i === 3 ? 300_000 : 1000)]);
    expect([pairs.length, comparison.events.outliers]).toEqual([10, []]);
  });
});

describe('a gate of six planned pairs', () => {
  const timed = (ms: number) => ({ figures: { 'detection_ms.p50': ms } });
  const lost = (keys: number) => ({ figures: { lost_keys: keys }, amounts: { lost_keys: [keys, 80] as const } });

  it.for<[string, number, number, (index: number) => Pair]>([
    ['equal times', 6, 0, (i) => [timed(1000), timed(990 + 4 * i)]],
    ['a doubled time', 6, 3, (i) => [timed(1000), timed(2000 + i)]],
    ['a lost key in two runs', 24, 0, (i) => [lost(0), lost(Number(i < 2))]],
    ['an unknown run', 6, 0, (i) => [{ verdict: i === 0 ? 'unknown' : 'valid' }, {}]],
  ])('with %s leads to %i pairs and exit code %i', ([, length, code, pairOf]) => {
    expect(gateOf(pairOf, 6)).toMatchObject({ code, pairs: { length } });
  });
});
