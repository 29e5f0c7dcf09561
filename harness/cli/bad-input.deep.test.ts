/** Invalid input must produce a one-line error (the problem, the given value, a hint) and write no files. */
import { createSocket, type Socket } from 'node:dgram';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { readText } from '../app/execution/files.ts';
import { callCli } from './call-cli.testkit.ts';
import { errorLine, maskNumbers } from './wording.testkit.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-bad-input-'));
const pathTo = (name: string): string => join(root, name);
let busySocket: Socket;

type Json = { [key: string]: Json } & Json[] & (string | number | boolean | null);

/** Creates a valid plan and a stored run for the tests to corrupt. */
beforeAll(async () => {
  const flags = ['--cluster', 'sim', '--time', '3s', '--members', '4', '--seed', 'x', '--loss', '0.1'];
  const partition = ['--partition', '--delay', '20ms,5ms', '--byzantine', '1'];
  expect((await callCli('nemesis', ...flags, ...partition, '--plan-only', '--out', pathTo('plan'))).code).toBe(0);
  const run = await callCli('nemesis', ...flags, '--protocol', 'swim', '--out', pathTo('run'));
  expect(run.stderr).not.toContain('hearsay:');
  writeFileSync(pathTo('a-file'), '');
  busySocket = createSocket('udp4');
  await new Promise<void>((resolve) => busySocket.bind(0, '127.0.0.1', resolve));
});

afterAll(() => {
  busySocket.close();
  rmSync(root, { recursive: true, force: true });
});

interface ExpectedError {
  readonly code: number;
  /** The flags, fields and values that the error must name. Its wording is in the snapshot. */
  readonly fragments: readonly string[];
}

async function expectUserError(argv: readonly string[], { code, fragments }: ExpectedError): Promise<void> {
  const before = readdirSync(root).sort();
  const result = await callCli(...argv);
  const lines = result.stderr.split('\n').filter((line) => line.startsWith('hearsay: '));
  expect(lines, result.stderr).toHaveLength(1);
  // Which port is taken differs from run to run.
  expect(code === 69 ? maskNumbers(lines[0]) : errorLine(result.stderr)).toMatchSnapshot();
  for (const part of fragments) expect(lines[0]).toContain(part);
  expect(lines[0]).toMatch(/[;?] ?.{5}/);
  expect(result.stderr).not.toMatch(/^\s+at /m);
  expect(result.code, result.stderr).toBe(code);
  expect(result.stdout).toBe('');
  expect(readdirSync(root).sort()).toEqual(before);
}

const flag = (name: string, ...rest: string[]): [string, string[], string[]] => [
  [name, ...rest].join(' '),
  [name, ...rest],
  [name],
];

describe('flags', () => {
  const cases: readonly (readonly [string, readonly string[], readonly string[]])[] = [
    ['an unknown flag', ['--los', '0.1'], ["'--los'", '--loss']],
    ['a flag without its value', ['--loss'], ['--loss']],
    ['a word too much', ['halves'], []],
    flag('--loss', '1.5'),
    flag('--loss', '0'),
    flag('--loss', 'lots'),
    flag('--loss', '0.1,0.5'),
    flag('--loss', '0.1,2,3'),
    flag('--partition', 'thirds'),
    flag('--delay', '20ms,50ms'),
    flag('--delay', '-5ms'),
    flag('--duplicate', '200%'),
    flag('--reorder', 'x'),
    flag('--corrupt', '-1'),
    flag('--bandwidth', '1'),
    flag('--bandwidth', '0.1kbit'),
    flag('--clock-skew', 'noon'),
    flag('--clock-skew', '-1h,n99'),
    flag('--clock-drift', '1'),
    flag('--clock-strobe', '2s,1ms'),
    flag('--clock-strobe', '0'),
    flag('--timer-drift', '0'),
    flag('--cpu', '100%'),
    flag('--cpu', '0.001'),
    flag('--disk-full', 'n99'),
    flag('--pause', '9'),
    flag('--slow', '0%'),
    flag('--kill', 'n99'),
    flag('--kill', 'n1,n1'),
    flag('--churn', '1000/s'),
    flag('--churn', '0'),
    flag('--byzantine', '7'),
    flag('--byzantine', '0'),
    flag('--byzantine', '1:2:3'),
    flag('--members', '1'),
    flag('--members', '7.5'),
    flag('--members', '1001'),
    flag('--time', '30 parsecs'),
    flag('--time', '10ms'),
    flag('--protocol', 'paxos'),
    flag('--protocol', 'swim,swim'),
    flag('--protocol', 'swim,,rumor'),
    flag('--workload', 'chess'),
    flag('--rate', 'fast'),
    flag('--seed', ''),
    flag('--seed', 'a\nb'),
    flag('--profile', 'slow'),
    flag('--set', 'swim'),
    flag('--set', 'swim.nonsense=1'),
    flag('--set', 'chord.fanout=1'),
    flag('--cluster', 'cloud'),
    flag('--port', '80'),
    flag('--restart-without-state'),
    flag('--fault-every', '10s'),
    [
      'a Byzantine member of a protocol without such behaviours',
      ['--byzantine', '1', '--protocol', 'textbook/push'],
      ['textbook/push', '--byzantine'],
    ],
    ['a flag given twice', ['--loss', '0.1', '--loss', '0.2'], ['--loss', '0.2']],
    ...[
      ['--time', '20', '--time 20s'],
      ['--churn', '6', '--churn 6/min'],
      ['--delay', '50', '--delay 50ms'],
      ['--clock-skew', '-5', '--clock-skew -5ms'],
    ].map(([name = '', given = '', fix = '']): [string, string[], string[]] => [
      `${name} without a unit`,
      [name, given],
      [given, fix],
    ]),
    ['a churn that is too fast, as it was typed', ['--churn', '10/s'], ['10/s']],
    ['the name that another command has for a flag', ['--seeds', '5'], ['--runs?']],
    ['a protocol with a typing mistake', ['--protocol', 'swmi'], ['swim?']],
    ['a system with a typing mistake', ['--system', 'reddis'], ['redis?']],
    ['a scenario with a typing mistake', ['--scenario', 'sensor'], ['sensors?']],
    ['a workload with a typing mistake', ['--workload', 'registr'], ['register?']],
    ['a cluster with a typing mistake', ['--cluster', 'smi'], ['sim?']],
    ['a protocol that is no module', ['--protocol', './README.md'], ['./README.md', '.mjs']],
    ['a protocol that is not there', ['--protocol', './missing.mjs'], ['./missing.mjs']],
    ['a protocol without its path', ['--protocol', 'mine.mjs'], ['mine.mjs', '--protocol ./mine.mjs']],
    ['a program without its path', ['--program', 'slo.yaml --fast'], ['./slo.yaml', '--fast']],
    ['a program that is not there', ['--program', './missing.py'], ['./missing.py']],
    ['a file that is not a program', ['--program', './slo.yaml'], ['./slo.yaml']],
    ['a workload that does not fit', ['--protocol', 'swim', '--workload', 'register'], ['register', 'membership']],
    ['a window beyond the load', ['--loss', '0.1', '--fault-for', '40s'], ['40000']],
    ['a window longer than its period', ['--loss', '0.1', '--fault-every', '2s', '--fault-for', '3s'], ['--fault-for']],
    ['a minority of two', ['--members', '2', '--kill'], ['--members']],
    ['a ring of three', ['--members', '3', '--partition', 'ring'], ['ring', '4']],
    ['too many operations', ['--rate', '1000000/s', '--time', '1h'], ['5,000,000', '--rate']],
    ['ports in virtual time', ['--cluster', 'sim', '--port', '9000'], ['--port', 'sim']],
    ['too few ports', ['--port', '65535'], ['65535', '--port 65529']],
    ['an unknown system', ['--system', 'cassowary'], ['--system', 'cassowary', './my-system.mjs']],
    ['an adapter that is not there', ['--system', './nowhere.mjs'], ['./nowhere.mjs']],
    ['an adapter that is no module', ['--system', './README.md'], ['./README.md', '.mjs']],
    ['a system beside a protocol', ['--system', 'serf', '--protocol', 'swim'], ['--system', 'swim']],
    [
      'a Byzantine behaviour that a system lacks',
      ['--system', 'serf', '--byzantine', '1:forge'],
      ['serf', 'forge', 'twin'],
    ],
    [
      'a fault that a system cannot take',
      ['--system', 'serf', '--timer-drift', '1.5'],
      ['real system', '--timer-drift'],
    ],
    ['a system in virtual time', ['--system', 'serf', '--cluster', 'sim'], ['serf', '--cluster sim', 'netns']],
    ['timers of a system', ['--system', 'redis', '--timer-drift', '2'], ['real system', '--timer-drift']],
    ['a cluster that is too small', ['--system', 'redis', '--members', '2'], ['3', '--members']],
    ['a program without a system', ['--binary', '/bin/true'], ['--binary', '/bin/true', '--system']],
    ['a program that is none', ['--system', 'redis', '--binary', '/nowhere'], ['--binary', '/nowhere']],
    ['strict judgement of what claims all', ['--strict'], ['--strict', '--system']],
    ['more processes than a machine carries', ['--members', '1000'], ['1000', '--cluster sim']],
  ];
  test.each(cases)('%s', (_name, argv, fragments) =>
    expectUserError(['nemesis', ...argv, '--out', pathTo('out')], { code: 64, fragments }),
  );

  test('rejects a missing or unknown command', async () => {
    await expectUserError([], { code: 64, fragments: [] });
    await expectUserError(['nemesys'], { code: 64, fragments: ["'nemesys'", 'nemesis?'] });
  });

  test('--help and --version are not errors', async () => {
    for (const argv of [['--help'], ['nemesis', '--help'], ['--version']]) {
      const { code, stdout, stderr } = await callCli(...argv);
      expect([code, stderr]).toEqual([0, '']);
      expect(stdout.length).toBeGreaterThan(4);
    }
  });

  test('rejects a search over mutually exclusive protocols', () =>
    expectUserError(['explore', '--protocol', 'swim,consul'], {
      code: 64,
      fragments: ['swim,consul'],
    }));
});

describe('plan files', () => {
  const corruptPlan = (change: (plan: Json) => void): string => {
    const plan: Json = JSON.parse(readFileSync(pathTo('plan/plan.json'), 'utf8'));
    change(plan);
    return JSON.stringify(plan);
  };
  const first = (list: Json | undefined): Json => list?.[0] as Json;
  const ofType = (plan: Json, type: string): Json => (plan.faults as Json).find((fault) => fault.type === type) as Json;
  const set = (target: Json, key: string, value: unknown): void => void Reflect.set(target, key, value);

  const cases: readonly (readonly [string, () => string, readonly string[]])[] = [
    ['empty', () => '', ['--plan-only']],
    ['cut off', () => corruptPlan(() => undefined).slice(0, 2000), ['--plan-only']],
    ['not JSON', () => '{\n  "format": plan\n}', [':2:13']],
    ['binary', () => '\u0000\u0001\u0002', []],
    ['long and not JSON', () => `{"a": [${'1,'.repeat(3e6)}x]}`, []],
    ['nested without end', () => '['.repeat(1e6), []],
    ['a list', () => '[]', ['[]']],
    ['some other JSON', () => '{"name":"hearsay"}', ['"name"']],
    ['a later version', () => corruptPlan((plan) => set(plan, 'version', 2)), ['version', '2', '1']],
    ['a foreign key', () => corruptPlan((plan) => set(plan, 'colour', 'red')), ['colour']],
    ['a missing part', () => corruptPlan((plan) => Reflect.deleteProperty(plan, 'closing')), ['closing']],
    ['no members', () => corruptPlan((plan) => set(plan, 'members', [])), ['members', '[]']],
    ['a member twice', () => corruptPlan((plan) => set(plan.members?.[1] as Json, 'name', 'n1')), ['members[1]', 'n1']],
    [
      'a number for a name',
      () => corruptPlan((plan) => set(first(plan.members), 'name', '7')),
      ['members[0].name', '"7"'],
    ],
    [
      'a name of the prototype',
      () => corruptPlan((plan) => set(first(plan.members), 'name', 'constructor')),
      ['members[0].name', 'constructor'],
    ],
    [
      'a share above 1',
      () => corruptPlan((plan) => set(ofType(plan, 'loss'), 'probability', 2)),
      ['faults[1].probability', '2'],
    ],
    [
      'an unknown fault',
      () => corruptPlan((plan) => set(first(plan.faults), 'type', 'meteor')),
      ['faults[0].type', 'meteor'],
    ],
    [
      'a fault beyond the heal',
      () => corruptPlan((plan) => set(first(plan.faults), 'untilMs', 9999)),
      ['faults[0].untilMs', '9999', '3000'],
    ],
    [
      'a fault that ends before it starts',
      () => corruptPlan((plan) => set(first(plan.faults), 'untilMs', 1)),
      ['faults[0].untilMs'],
    ],
    [
      'an unknown victim',
      () => corruptPlan((plan) => set(ofType(plan, 'byzantine'), 'targets', ['n9'])),
      ['targets[0]', 'n9'],
    ],
    [
      'a cut of an unknown member',
      () => corruptPlan((plan) => set(first(first(plan.faults).cuts), 'from', ['n9'])),
      ['faults[0].cuts[0].from[0]', 'n9'],
    ],
    [
      'a cut that cuts nothing',
      () => corruptPlan((plan) => set(first(plan.faults), 'cuts', [{ from: ['n1'], to: ['n1'] }])),
      ['faults[0].cuts'],
    ],
    [
      'more jitter than delay',
      () => corruptPlan((plan) => set(ofType(plan, 'delay'), 'jitterMs', 50)),
      ['jitterMs', '50', '20'],
    ],
    [
      'an unknown lie',
      () => corruptPlan((plan) => set(ofType(plan, 'byzantine'), 'behaviour', 'flatter')),
      ['behaviour', 'flatter', 'withhold'],
    ],
    [
      'two faults of one id',
      () => corruptPlan((plan) => set(plan.faults?.[1] as Json, 'id', 'partition-1')),
      ['faults[1]', 'partition-1'],
    ],
    [
      'an unknown protocol',
      () => corruptPlan((plan) => set(first(plan.channels), 'protocol', 'paxos')),
      ['channels[0].protocol', 'paxos', 'swim'],
    ],
    [
      'an unknown setting',
      () => corruptPlan((plan) => set(first(plan.channels).settings as Json, 'speed', 9)),
      ['channels[0].settings', 'speed'],
    ],
    [
      'an operation at no member',
      () => corruptPlan((plan) => set(first(plan.operations), 'member', 'n9')),
      ['operations[0].member', 'n9'],
    ],
    [
      'an operation after the load',
      () => corruptPlan((plan) => set(first(plan.operations), 'atMs', 3000)),
      ['operations[0].atMs', '3000'],
    ],
    [
      'a value that is nested without end',
      () =>
        corruptPlan((plan) => set(first(plan.operations), 'value', 'DEEP')).replace(
          '"DEEP"',
          '['.repeat(1e5) + ']'.repeat(1e5),
        ),
      ['operations[0].value', '32'],
    ],
    [
      'an operation number twice',
      () => corruptPlan((plan) => set(plan.operations?.[1] as Json, 'id', 0)),
      ['operations[1].id', '0'],
    ],
    [
      'an unknown operation',
      () => corruptPlan((plan) => set(first(plan.operations), 'f', 'sing')),
      ['operations[0].f', 'sing'],
    ],
    [
      'a value with a key that JavaScript would move',
      () => corruptPlan((plan) => set(first(plan.operations), 'value', { a: [{ 7: 1 }] })),
      ['operations[0].value', '7'],
    ],
    [
      'a value with a key that reaches a prototype',
      () => corruptPlan((plan) => set(first(plan.operations), 'value', { k: 1 })).replace('{"k":1}', '{"__proto__":1}'),
      ['operations[0].value', '__proto__'],
    ],
  ];
  test.each(cases)('%s', async (_name, text, fragments) => {
    writeFileSync(pathTo('spoilt.json'), text());
    await expectUserError(['nemesis', '--plan', pathTo('spoilt.json'), '--cluster', 'sim', '--out', pathTo('out')], {
      code: 64,
      fragments: ['spoilt.json', ...fragments],
    });
  });

  test('accepts the unmodified plan', async () => {
    const result = await callCli('nemesis', '--plan', pathTo('plan/plan.json'), '--plan-only');
    expect(result.code).toBe(0);
    expect(JSON.parse(result.stdout)).toEqual(JSON.parse(readFileSync(pathTo('plan/plan.json'), 'utf8')));
  });

  test.runIf(existsSync('/dev/zero'))('rejects an endless file', () =>
    expect(() => readText('/dev/zero', 'the plan file', { maxBytes: 1 << 22 })).toThrow(String(1 << 22)),
  );

  test('rejects a missing file, a directory, and plan flags combined with --plan', async () => {
    const plan = (path: string, ...more: string[]): string[] => [
      'nemesis',
      '--plan',
      path,
      '--out',
      pathTo('out'),
      ...more,
    ];
    await expectUserError(plan(pathTo('nowhere.json')), { code: 64, fragments: ['nowhere.json'] });
    await expectUserError(plan(root), { code: 64, fragments: [] });
    const good = pathTo('plan/plan.json');
    await expectUserError(plan(good, '--loss', '0.1'), { code: 64, fragments: ['--plan', '--loss'] });
    await expectUserError(plan(good, '--restart-without-state'), { code: 64, fragments: ['--restart-without-state'] });
  });
});

describe('SLO files', () => {
  const cases: readonly (readonly [string, string, readonly string[]])[] = [
    ['an unknown metric', 'convergance_ms.p99: "< 2000"', [':1:1', 'convergance_ms', 'convergence_ms']],
    ['a bad operator', 'convergence_ms.p99: "=< 2000"', [':1:21', '2000']],
    ['a bad unit', '# fine\nconvergence_ms.p99: "< 2 parsecs"', [':2:21', 'parsecs']],
    ['an unknown statistic', 'convergence_ms.p98: "< 2000"', [':1:1', 'p98']],
    ['a list', '- convergence_ms.p99', [':1:1']],
    ['not YAML', 'a: [1, 2', [':1:']],
    ['binary', '\u0000\u0001', []],
    ['too large', `redundancy: "< 3"\n${'# more\n'.repeat(2e5)}`, ['1048576']],
  ];
  test.each(cases)('%s', async (_name, text, fragments) => {
    writeFileSync(pathTo('slo.yaml'), text);
    const argv = ['nemesis', '--cluster', 'sim', '--slo', pathTo('slo.yaml'), '--out', pathTo('out')];
    await expectUserError(argv, { code: 64, fragments: ['slo.yaml', ...fragments] });
    rmSync(pathTo('slo.yaml'));
  });

  test('rejects a missing file', () =>
    expectUserError(['nemesis', '--slo', pathTo('no.yaml'), '--out', pathTo('out')], {
      code: 64,
      fragments: ['no.yaml'],
    }));
});

describe('output directories', () => {
  const quick = ['nemesis', '--cluster', 'sim', '--time', '1s', '--protocol', 'swim', '--members', '2', '--out'];
  test('rejects a path below a file', () =>
    expectUserError([...quick, pathTo('a-file/run')], { code: 64, fragments: ['a-file/run', '--out'] }));
  test('rejects a file', () => expectUserError([...quick, pathTo('a-file')], { code: 64, fragments: ['--out'] }));
  test.runIf(existsSync('/proc'))('rejects an unwritable file system', () =>
    expectUserError([...quick, '/proc/hearsay/run'], { code: 64, fragments: ['/proc/hearsay/run', '--out'] }),
  );
  test('rejects a non-empty directory', () =>
    expectUserError([...quick, pathTo('run')], { code: 64, fragments: ['--out'] }));
  test('rejects a non-empty directory with --plan-only too', () =>
    expectUserError(['nemesis', '--plan-only', '--out', pathTo('run')], { code: 64, fragments: [] }));
});

describe('stored runs', () => {
  const corruptRun = (name: string, change: (dir: string) => void): string => {
    const dir = pathTo(name);
    rmSync(dir, { recursive: true, force: true });
    cpSync(pathTo('run'), dir, { recursive: true });
    change(dir);
    return dir;
  };
  const history = (change: (text: string) => string) => (dir: string) => {
    const path = join(dir, 'history.jsonl');
    writeFileSync(path, change(readFileSync(path, 'utf8')));
  };
  const cases: readonly (readonly [string, (dir: string) => void, readonly string[]])[] = [
    ['an empty history', history(() => ''), ['history.jsonl']],
    ['a binary history', history(() => '\u0000\u0001\n\u0002\n'), ['history.jsonl:1']],
    [
      'a history cut off between lines',
      history((text) => `${text.trim().split('\n').slice(0, -1).join('\n')}\n`),
      ['--partial'],
    ],
    [
      'a history cut off within a line',
      history((text) => text.split('\n').slice(0, 2).join('\n').slice(0, -3)),
      ['--partial'],
    ],
    ['a history of another version', history((text) => text.replace('"version":8', '"version":9')), ['version', '9']],
    ['a history that is none', history(() => '{"type":"invoke"}\n'), ['history', 'invoke']],
    [
      'a line of no known type',
      history((text) => text.replace('"type":"phase"', '"type":"moon"')),
      ['history.jsonl:', 'moon'],
    ],
    [
      'a time before the start',
      history((text) => text.replace('"type":"phase","time":0', '"type":"phase","time":-1')),
      ['history.jsonl:', 'time'],
    ],
    [
      'a field of the wrong type',
      history((text) => text.replace(/("sent":\{"swim\.[a-z-]+":)\[\d+,\d+\]/, '$17')),
      ['history.jsonl:', 'sent.swim'],
    ],
    ['a second header', history((text) => text.replace('\n', `\n${text.split('\n')[0]}\n`)), ['history.jsonl:2']],
    [
      'the history of another plan',
      history((text) => text.replaceAll('"member":"n4"', '"member":"n40"')),
      ['history.jsonl', 'n40', 'plan.json'],
    ],
    ['no history', (dir) => rmSync(join(dir, 'history.jsonl')), ['history.jsonl']],
    ['not a plan', (dir) => rmSync(join(dir, 'plan.json')), ['plan.json']],
    ['a plan that is cut off', (dir) => writeFileSync(join(dir, 'plan.json'), '{"format":'), ['plan.json']],
  ];
  test.each(cases)('%s', async (_name, change, fragments) => {
    const dir = corruptRun('spoilt-run', change);
    for (const command of [['check'], ['check', '--write']]) {
      const before = readdirSync(dir);
      await expectUserError([...command, dir], { code: 64, fragments });
      expect(readdirSync(dir)).toEqual(before);
    }
  });

  test('rejects a malformed counters.json or messages.json', async () => {
    const dir = corruptRun('spoilt-run', (path) => writeFileSync(join(path, 'counters.json'), '{"format": "other"}'));
    await expectUserError(['check', '--write', dir], { code: 64, fragments: ['counters.json'] });
    writeFileSync(join(dir, 'messages.json'), '[{"from": 1}]');
    rmSync(join(dir, 'counters.json'));
    await expectUserError(['check', '--write', dir], { code: 64, fragments: ['messages.json'] });
    // `check` does not read messages.json.
    expect((await callCli('check', dir)).stderr).not.toContain('hearsay: ');
  });

  test('rejects a missing directory or a file', async () => {
    await expectUserError(['check', pathTo('nowhere')], { code: 64, fragments: ['nowhere'] });
    await expectUserError(['check', '--write', pathTo('a-file')], { code: 64, fragments: ['a-file'] });
    await expectUserError(['check'], { code: 64, fragments: ["'run'"] });
  });

  test('rejects a directory that contains several runs', async () => {
    for (const run of ['run-1', 'run-2']) cpSync(pathTo('run'), pathTo(`many/${run}`), { recursive: true });
    for (const command of [['check'], ['check', '--write'], ['shrink'], ['replay']]) {
      await expectUserError([...command, pathTo('many')], { code: 64, fragments: [pathTo('many/run-1')] });
    }
  });

  test('check reproduces the verdict of the unmodified run, and --write rewrites its page', async () => {
    mkdirSync(pathTo('again'));
    cpSync(pathTo('run'), pathTo('again'), { recursive: true });
    rmSync(pathTo('again/report.html'));
    const stored = JSON.parse(readFileSync(pathTo('run/verdict.json'), 'utf8'));
    for (const command of [['check'], ['check', '--write']]) {
      const result = await callCli(...command, pathTo('again'), '--json');
      expect({ ...JSON.parse(result.stdout), runDir: stored.runDir }).toEqual(stored);
      expect(result.code).toBe(stored.exitCode);
      expect(existsSync(pathTo('again/report.html'))).toBe(command.includes('--write'));
    }
  });
});

test('a port in use exits with 69 (unavailable) and leaves no files', async () => {
  const port = busySocket.address().port;
  const base = port > 60_000 ? port - 1 : port;
  const argv = [
    'nemesis',
    '--time',
    '1s',
    '--members',
    '2',
    '--protocol',
    'swim',
    '--port',
    String(base),
    '--out',
    pathTo('out'),
  ];
  await expectUserError(argv, { code: 69, fragments: [String(port)] });
});
