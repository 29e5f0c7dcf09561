import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { UserError } from '../../../../util/errors.ts';
import { thrownBy } from '../../../cli/wording.testkit.ts';
import { planScenario } from '../plan-scenario.ts';
import type { Scenario } from '../suite.ts';
import { atTop, OTHER_MISTAKES, STRUCTURAL_MISTAKES } from './mistakes.testkit.ts';
import { parseSuite, readSection, readSuite } from './read-suite.ts';

const parse = (text: string, path = 'hearsay.yaml') => parseSuite(text, path);
const first = (text: string, path?: string) => parse(text, path).scenarios[0] as Scenario;
const EXAMPLE = /```yaml\n(.*?)```/s.exec(readFileSync('docs/reference/configuration.md', 'utf8'))?.[1] ?? '';

function enterProject(files: Readonly<Record<string, string | Buffer>>, subdirectory = '.'): void {
  const [dir, before] = [mkdtempSync(join(tmpdir(), 'hearsay-file-')), process.cwd()];
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(dir, name)), { recursive: true });
    writeFileSync(join(dir, name), content);
  }
  process.chdir(join(dir, subdirectory));
  onTestFinished(() => {
    process.chdir(before);
    rmSync(dir, { recursive: true });
  });
}

it("reads the manual's example", () => {
  const shared = { system: './hearsay/adapter.mjs', image: 'registry', members: 5 };
  const sharedSlos = [{ name: 'convergence_ms.max', threshold: { value: 8000 } }];
  expect(parse(EXAMPLE)).toMatchObject({
    build: 'docker build -t registry .',
    scenarios: [
      { name: 'steady', source: 'hearsay.yaml:9', options: shared, sharedSlos, slos: [], expect: [] },
      { name: 'partition', options: { ...shared, partition: true, loss: '10%' }, sharedSlos, expect: [] },
      { name: 'deploy', options: { rollout: true }, expect: [{ property: 'ghosts', form: 'old-address' }] },
    ],
  });
});

const MISTAKES = [...STRUCTURAL_MISTAKES, ...OTHER_MISTAKES];

it.for(MISTAKES)('refuses %j at line %i', ([text, line, ...named]) => {
  const message = thrownBy(() => parse(text));
  expect(message).toMatch(new RegExp(`^UserError: hearsay\\.yaml:${line}: [^\\n]+$`));
  for (const name of named) expect(message).toContain(name);
});

it('words its errors', () => {
  expect(
    MISTAKES.map(([text]) => thrownBy(() => parse(text)).replace(/\b(valid \w+|any of):? .*/, '$1 ...')).join('\n'),
  ).toMatchSnapshot();
});

it('overrides, merges and switches off what a scenario inherits', () => {
  const { options, slos, sharedSlos } = first(`
members: 5
loss: 1%
strict: true
set: { swim.a: 1, swim.b: 2, swim.c: true, swim.d: 4 }
slo: { merge_ms.max: "< 1s", merge_ms.p50: "< 1s", merge_ms.p90: "< 1s" }
scenarios:
  a:
    members: 7
    loss: false
    strict: null
    set: { swim.b: 3, swim.c: false, swim.d: null }
    slo: { merge_ms.max: "< 2s", merge_ms.p50: false }`);
  expect(options).toEqual({ members: 7, set: { 'swim.a': '1', 'swim.b': '3', 'swim.c': false } });
  expect(slos).toMatchObject([{ name: 'merge_ms.max', text: '< 2s' }]);
  expect(sharedSlos).toMatchObject([{ name: 'merge_ms.p90' }]);
});

it('drops the shared SLOs for false, but not for a key whose lines were removed', () => {
  const { scenarios } = parse('slo: { merge_ms.max: "< 1s" }\nscenarios:\n  a: { slo: false }\n  b:\n    slo:');
  expect(scenarios.map(({ sharedSlos }) => sharedSlos.length)).toEqual([0, 1]);
});

it("refuses an SLO's unknown scope once the subject is known", async () => {
  const plan = (scope: string) =>
    planScenario(first(atTop(`cluster: sim\nprotocol: swim\nslo: { ${scope}/convergence_ms.max: "< 1s" }`)), {
      seed: 'a',
      log: () => undefined,
    });
  await expect(plan('swim')).resolves.toMatchObject({ runs: 3 });
  await expect(plan('swin')).rejects.toThrow(/^hearsay\.yaml:3: .*swim\?/);
});

it.each(['007', '1e3', '0x10', '1.10', '12345678901234567890'])('keeps the text of the seed %s', (seed) => {
  expect(first(atTop(`seed: ${seed}\nscale: +3`)).options).toEqual({ seed, scale: '+3' });
});

it('resolves anchors and merge keys', () => {
  const text =
    'x-a: &a { loss: 1%, delay: 5ms }\nx-b: &b { loss: 2%, kill: one }\nscenarios:\n  a: { delay: 9ms, <<: [*a, *b] }';
  expect(first(text).options).toEqual({ loss: '1%', delay: '9ms', kill: 'one' });
});

it('refuses alias bombs, deep nesting and huge files', () => {
  const levels = Array.from({ length: 40 }, (_, n) => `x-${n + 1}: &a${n + 1} [*a${n}, *a${n}, *a${n}]`);
  expect(() => parse(atTop(['x-0: &a0 1', ...levels].join('\n')))).toThrow(/aliases/);
  expect(() => parse(atTop(`x-a: ${'['.repeat(10_000)}${']'.repeat(10_000)}`))).toThrow(UserError);
  enterProject({ 'hearsay.yaml': atTop('#'.repeat(300_000)) });
  expect(() => readSuite()).toThrow(/larger/);
});

it.each([
  ['system: serf', { system: 'serf' }],
  ['system: a.mjs', { system: './sub/a.mjs' }],
  ['system: /a.mjs', { system: '/a.mjs' }],
  ['protocol: textbook/swim, ./p.mjs', { protocol: ['textbook/swim', './sub/p.mjs'] }],
  ['binary: serf', { binary: 'serf' }],
  ['binary: bin/serf', { binary: './sub/bin/serf' }],
  ['binary: example.org/a@v1.2.3', { binary: 'example.org/a@v1.2.3' }],
  ['binary: bin/serf\nimage: a/b', { binary: 'bin/serf', image: 'a/b' }],
  ['config: chart.yaml#a/b', { config: './sub/chart.yaml#a/b' }],
  ['program: python3 ./a.py --rate 10/s', { program: 'python3 ./sub/a.py --rate 10/s' }],
  ['program: node dist/a.js', { program: 'node ./sub/dist/a.js' }],
  ['upgradeTo: [../new, a.conf, rate=1/s]', { upgradeTo: ['./new', './sub/a.conf', 'rate=1/s'] }],
  ['upgradeTo: a/b:2\nimage: a/b:1', { upgradeTo: ['a/b:2'], image: 'a/b:1' }],
])('reads %j relative to the file', (line, options) => {
  expect(first(atTop(line), 'sub/hearsay.yaml').options).toEqual(options);
});

it.each([
  ['hearsay.yaml', `\ufeff${EXAMPLE}`],
  ['hearsay.yml', EXAMPLE.replaceAll('\n', '\r\n')],
  ['Hearsay.YAML', Buffer.from(`\ufeff${EXAMPLE}`, 'utf16le')],
  ['HEARSAY.yml', Buffer.from(`\ufeff${EXAMPLE}`, 'utf16le').swap16()],
])('reads %s as it was saved', (name, content) => {
  enterProject({ [name]: content });
  expect(readSuite()).toEqual(parse(EXAMPLE, name));
});

it('finds the file from a subdirectory of the repository', () => {
  const files = { 'hearsay.yaml': atTop('system: ./a.mjs\nslo: s.yaml'), 's.yaml': 'merge_ms.max: "< 1s"' };
  enterProject({ ...files, '.git': '', 'a/b/c': '' }, 'a/b');
  expect(readSuite().scenarios).toMatchObject([{ options: { system: '../../a.mjs' }, sharedSlos: [{ text: '< 1s' }] }]);
});

it.each(['a/.git', 'a/no-repository'])('does not search above a directory with %s', (name) => {
  enterProject({ 'hearsay.yaml': EXAMPLE, [name]: '' }, 'a');
  expect(() => readSuite()).toThrow(/hearsay init/);
});

it('does not choose between two files', () => {
  enterProject({ 'hearsay.yaml': EXAMPLE, 'hearsay.yml': EXAMPLE });
  expect(() => readSuite()).toThrow(/--file/);
});

it('gives a section the subject, but not the options of runs', () => {
  enterProject({ 'hearsay.yaml': EXAMPLE });
  const subject = { system: './hearsay/adapter.mjs', image: 'registry' };
  expect(readSection('capacity')).toMatchObject({
    options: { ...subject, members: '200' },
    slos: [],
    expect: [{ property: 'ghosts', faults: ['rollout'] }],
  });
  expect(readSection('explore').options).toEqual(subject);
});

it.each([
  ['system: serf', { regions: '3', rtt: '80ms', uplink: '5mbit' }, 0],
  ['system: serf\ncapacity: { rtt: 9ms, uplink: false }', { regions: '3', rtt: '9ms' }, 0],
  ['system: serf\ncapacity: { protocol: consul }', {}, 3],
  ['protocol: swim', {}, 3],
])("gives a system's network to capacity, and notes a protocol's: %j", (text, network, noteCount) => {
  enterProject({ 'hearsay.yaml': `regions: 3\nrtt: 80ms\nuplink: 5mbit\n${text}` });
  const { options, notes } = readSection('capacity');
  const { regions, rtt, uplink } = options;
  expect([{ regions, rtt, uplink }, notes.length]).toEqual([network, noteCount]);
  expect(readSection('explore').options.rtt).toBeUndefined();
});

it.each([
  ['regions: { us-east-1: 2, eu: 2 }', 'regions: "us-east-1:2,eu:2"'],
  ['rtt: { us/eu: 75ms, us/us: 20ms }', 'rtt: "us/eu=75ms,us/us=20ms"'],
])('gives the spelling of %j, which it then reads', (given, spelling) => {
  enterProject({
    'given.yaml': `${given}\nscenarios: { steady: {} }`,
    'hearsay.yaml': `${spelling}\nscenarios: { steady: {} }`,
  });
  expect(() => readSuite('given.yaml')).toThrow(`write ${spelling}`);
  expect(readSuite().scenarios).toHaveLength(1);
});

it('leaves to a saved plan what it fixes, unless its own scenario says otherwise', () => {
  const { scenarios } = parse(`{ system: serf, strict: true, members: 3, profile: quick, loss: 1%,
    scenarios: { incident: { plan: ./plan.json }, mistake: { plan: ./plan.json, members: 5 }, steady: {} } }`);
  expect(scenarios.map(({ options }) => Object.keys(options).sort().join(' '))).toEqual([
    'plan strict system',
    'members plan strict system',
    'loss members profile strict system',
  ]);
});
