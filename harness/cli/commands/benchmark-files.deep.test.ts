/** Custom scenario and system files: invalid values are rejected, and names are escaped in every output format. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { escapeText } from '../../../reports/html.ts';
import { xmlError } from '../../../reports/well-formed.testkit.ts';
import { callCli, callCliWithCharts } from '../call-cli.testkit.ts';
import { errorLine } from '../wording.testkit.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-benchmark-files-'));
afterAll(() => rmSync(root, { recursive: true }));

const KILL = { type: 'kill', id: 'kill-1', targets: ['n2'], restart: 'with-state', atMs: 2000, untilMs: 30_000 };
const SCENARIO = { question: 'One dies?', members: 3, seconds: 30, shows: ['all', 'wrong'], faults: [KILL] };
const SYSTEM = { title: 'SWIM', protocol: 'swim' };

function save(name: string, content: unknown): string {
  writeFileSync(join(root, name), typeof content === 'string' ? content : JSON.stringify(content));
  return join(root, name);
}

const flags = (systems: string, scenarios: string, out: string): string[] => [
  'benchmark',
  '--system',
  systems,
  '--cases',
  scenarios,
  '--runs',
  '1',
  '--out',
  join(root, out),
];

async function expectRejected(systems: string, scenarios: string, expected: readonly string[]): Promise<void> {
  const { code, stderr } = await callCli(...flags(systems, scenarios, 'refused'));
  const hasOutput = existsSync(join(root, 'refused'));
  rmSync(join(root, 'refused'), { recursive: true, force: true });
  for (const name of expected) expect(stderr).toContain(name);
  expect(errorLine(stderr)).toMatchSnapshot();
  expect(stderr).toMatch(/^hearsay: .+; .+\n$/);
  expect([code, hasOutput]).toEqual([64, false]);
}

describe('rejects a scenario file', () => {
  it.each([
    [{ members: 1 }, ['1', 'q.json', 'members', '2', '10000']],
    [{ members: 1e9 }, ['1000000000', 'members']],
    [{ seconds: '30' }, ['"30"', 'seconds', '1', '86400']],
    [{ seconds: 1e9 }, ['seconds']],
    [{ question: undefined }, ['question']],
    [{ from: { a: 1 } }, ['{"a":1}', 'from']],
    [{ shows: ['all', 'quick'] }, ['"quick"', 'shows[1]']],
    [{ faults: [null] }, ['null', 'faults[0]']],
    [{ faults: [{ ...KILL, type: 'crash' }] }, ['"crash"', 'faults[0].type']],
    [{ faults: [{ ...KILL, targets: ['n9'] }] }, ['n9', 'faults[0].targets[0]']],
    [{ seconds: 10 }, ['30000', 'faults[0].untilMs', '10000']],
    [{ faults: [KILL, KILL] }, ['faults[1]']],
  ])('with %j', (change, expected) =>
    expectRejected(save('s.json', SYSTEM), save('q.json', { ...SCENARIO, ...change }), expected),
  );

  it('with the same name as another scenario', () =>
    expectRejected(save('s.json', SYSTEM), `death,${save('death.json', SCENARIO)}`, []));
});

describe('rejects a system file', () => {
  it.each([
    [null, ['null', 's.json']],
    ['{\n"title": SWIM}', ['s.json:2:10']],
    [{ protocol: 'swim' }, ['title']],
    [{ ...SYSTEM, title: 7 }, ['7', 'title']],
    [{ title: 'x' }, ['system', 'protocol']],
    [{ ...SYSTEM, system: 'serf' }, ['system', 'protocol']],
    [{ title: 'x', system: 5 }, ['5', 'system']],
    [{ title: 'x', system: 'reddis' }, ['reddis', 's.json', 'redis?']],
    [{ title: 'x', protocol: 'swin' }, ['swin', 's.json', 'swim?']],
    [{ ...SYSTEM, tunned: {} }, ['tunned', 'tuned?']],
    [{ ...SYSTEM, tuned: 'fast' }, ['"fast"', 'tuned']],
    [{ ...SYSTEM, tuned: { probeIntervalMs: [1] } }, ['[1]', 'tuned.probeIntervalMs']],
    [{ ...SYSTEM, settings: { probeInterval: 1 } }, ['probeInterval', 'settings']],
    [{ title: 'x', system: 'redis', tuned: { nodeTimeoutMs: '3s' } }, ['3s', 'tuned.nodeTimeoutMs']],
  ])('with %j', (content, expected) => expectRejected(save('s.json', content), save('q.json', SCENARIO), expected));

  it.each(['...json', '..json', 'a\nb.json'])('with the name %j', (name) =>
    expectRejected(save(name, SYSTEM), save('q.json', SCENARIO), []),
  );
});

it('merge rejects a corrupt copy of a scenario file and writes nothing', async () => {
  mkdirSync(join(root, 'part', 'scenarios'), { recursive: true });
  save('part/scenarios/q.json', { ...SCENARIO, shows: 'all' });
  const { code, stderr } = await callCli('merge', join(root, 'part'), '--out', join(root, 'merged'));
  expect(stderr).toContain('q.json: shows is invalid');
  expect([code, existsSync(join(root, 'merged'))]).toEqual([64, false]);
});

describe('names with markup', () => {
  const TITLE = '=<b>a</b> & "b" | `c` $` $\' [d](e)\n# f/../g\\ \u0007';
  const IN_MARKDOWN = '=\\<b\\>a\\</b\\> \\& "b" \\| \\`c\\` \\$\\` \\$\' \\[d\\](e) \\# f/../g\\\\ \\\\u0007';
  const NAME = '<i>&|`#?%"\\';
  const read = (file: string): string => readFileSync(join(root, 'named', file), 'utf8');

  beforeAll(async () => {
    const systems = [
      save(`${NAME}.json`, { ...SYSTEM, title: TITLE, comment: 'allowed' }),
      save('one.json', { ...SYSTEM, title: 'constructor' }),
      save('two.json', { ...SYSTEM, title: 'constructor' }),
    ];
    const scenario = save(`1-${NAME}.json`, { ...SCENARIO, question: TITLE, from: TITLE });
    const { code, stderr } = await callCliWithCharts(...flags(systems.join(), scenario, 'named'));
    expect(code, stderr).toBe(0);
  });

  it('are escaped in Markdown, and systems with equal titles get separate rows', () => {
    const lines = read('benchmark.md').split('\n');
    expect(lines).toContain(`### ${IN_MARKDOWN}`);
    const rows = lines.filter((line) => line.startsWith('| ')).map((line) => line.slice(2, -2).split(' | '));
    expect(rows.map(([first]) => first)).toEqual([
      '\\<i\\>\\&\\|\\`\\#?%"\\\\',
      '---',
      `${IN_MARKDOWN} (simulated)`,
      'constructor \\[one\\] (simulated)',
      'constructor \\[two\\] (simulated)',
    ]);
    expect(new Set(rows.map((row) => row.length))).toEqual(new Set([3]));
    expect(lines.join()).not.toContain('<b>');
  });

  it('are escaped in HTML, and links resolve to the runs', () => {
    const page = read('benchmark.html');
    expect(page).toContain(`<h3>${escapeText(TITLE)}</h3>`);
    expect(page).not.toMatch(/<b>a|<i>&/);
    const links = [...page.matchAll(/href="(\.\/[^"]*)"/g)].map(([, href = '']) => href);
    const base = pathToFileURL(join(root, 'named', 'benchmark.html'));
    expect(links.length).toBeGreaterThan(0);
    expect(links.filter((href) => !existsSync(fileURLToPath(new URL(href, base))))).toEqual([]);
  });

  it('are escaped in SVG', () => {
    const files = [...read('benchmark.html').matchAll(/base64,([^"]+)" download/g)];
    expect(files.length).toBeGreaterThan(0);
    for (const [, data = ''] of files) {
      const svg = Buffer.from(data, 'base64').toString();
      expect(xmlError(svg)).toBeUndefined();
      expect(svg).toContain('=&lt;b&gt;a&lt;/b&gt; &amp; "b" | `c` $` $\' [d](e) # f/../g\\ \\u0007');
    }
  });

  it('are escaped in CSV', () => {
    expect(read('benchmark.csv')).toContain(
      `\n"${NAME.replace('"', '""')}","'${TITLE.replaceAll('"', '""')}",default,`,
    );
  });
});
