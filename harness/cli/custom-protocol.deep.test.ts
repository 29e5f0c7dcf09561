/**
 * Custom protocols: scaffolded, run in the simulator and as processes, searched, and rejected with a one-line error if
 * invalid.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, expect, it } from 'vitest';
import { ROOT } from '../clusters/common/context.testkit.ts';
import { chartlessCli } from './chartless-cli.testkit.ts';
import { errorLine } from './wording.testkit.ts';

const dir = mkdtempSync(join(tmpdir(), 'hearsay-protocol-'));
afterAll(() => rmSync(dir, { recursive: true, force: true }));
const cli = chartlessCli(dir);
const hearsay = (...args: string[]) => execa(process.execPath, [cli, ...args], { cwd: dir, reject: false });

it.concurrent('new protocol writes a protocol that runs unchanged in sim, as processes, and in a search', {
  tags: ['slow'],
}, async ({ expect }) => {
  expect((await hearsay('new', 'protocol', 'mine')).exitCode).toBe(0);
  expect(errorLine((await hearsay('new', 'protocol', 'mine')).stderr)).toMatchInlineSnapshot(
    `"hearsay: the file already exists (given: mine.mjs); choose another name, or move the file"`,
  );
  const protocolFlags = ['--protocol', './mine.mjs'];
  for (const cluster of ['sim', 'local']) {
    const { exitCode, stdout } = await hearsay(
      'nemesis',
      ...protocolFlags,
      '--cluster',
      cluster,
      '--time',
      '4s',
      '--out',
      cluster,
    );
    expect([exitCode, stdout]).toEqual([0, expect.stringMatching(/✓ mine +delivery/)]);
  }
  const search = await hearsay('explore', ...protocolFlags, '--runs', '50', '--seed', 'a', '--out', 'found');
  expect([search.exitCode, search.stdout], search.stderr).toEqual([
    0,
    expect.stringContaining('valid: no violation in '),
  ]);
  // With too small a fanout values are lost, and the repeat command names the module.
  const lowFanout = await hearsay(
    'nemesis',
    ...protocolFlags,
    '--set',
    'mine.fanout=1',
    '--cluster',
    'sim',
    '--out',
    'few',
  );
  expect([lowFanout.exitCode, lowFanout.stdout]).toEqual([
    1,
    expect.stringMatching(/replay +HEARSAY_PROTOCOLS=\S+mine\.mjs node \S+cli\.js nemesis /),
  ]);
});

it.concurrent('a multi-file TypeScript protocol runs in sim, as processes and in a search; errors name its lines', {
  tags: ['slow'],
}, async () => {
  writeFileSync(join(dir, 'kinds.ts'), "export enum Kind {\n  News = 'news',\n}\n");
  const text = readFileSync(join(ROOT, 'examples', 'my-protocol.mjs'), 'utf8')
    .replace("kindOf: () => 'news'", 'kindOf: (): Kind => Kind.News')
    .replace('export default {', 'interface Unused {\n  readonly value: string;\n}\n\nconst protocol = {')
    .concat('\nexport default protocol as unknown;\n');
  writeFileSync(join(dir, 'typed.ts'), `import { Kind } from './kinds.js';\n${text}`);
  const protocolFlags = ['--protocol', './typed.ts'];
  for (const cluster of ['sim', 'local']) {
    const run = await hearsay(
      'nemesis',
      ...protocolFlags,
      '--cluster',
      cluster,
      '--time',
      '2s',
      '--out',
      `typed-${cluster}`,
    );
    expect([run.exitCode, run.stdout], run.stderr).toEqual([0, expect.stringMatching(/✓ my-protocol +delivery/)]);
  }
  const search = await hearsay('explore', ...protocolFlags, '--runs', '5', '--seed', 'a', '--out', 'typed');
  expect(search.stdout, search.stderr).toMatch(/^ {2}valid +[1-9]\d*\n {2}invalid +0$/m);
  const wrong = text.replace('view: () => null', "view: () => {\n    throw new Error('no view');\n  }");
  const line = wrong.split('\n').findIndex((each) => each.includes('no view')) + 2;
  writeFileSync(join(dir, 'wrong.ts'), `import { Kind } from './kinds.js';\n${wrong}`);
  const failed = await hearsay('nemesis', '--protocol', './wrong.ts', '--cluster', 'sim', '--time', '2s');
  expect(failed.stdout + failed.stderr).toContain(`no view, wrong.ts:${line}`);
});

it.concurrent.each(['sim', 'local'])(
  "a protocol's console output corrupts neither the run nor the JSON result: %s",
  async (cluster) => {
    const text = readFileSync(join(ROOT, 'examples', 'my-protocol.mjs'), 'utf8');
    const printing =
      "handle(state, event, ctx) {\n    console.log('got', event.type);\n    console.dir({ self: ctx.self });";
    writeFileSync(
      join(dir, `chatty-${cluster}.mjs`),
      `console.log('loaded');\n${text.replace('handle(state, event, ctx) {', printing)}`,
    );
    const flags = [
      '--protocol',
      `./chatty-${cluster}.mjs`,
      '--time',
      '2s',
      '--cluster',
      cluster,
      '--out',
      `chatty-${cluster}`,
    ];
    const { stdout, stderr } = await hearsay('nemesis', ...flags, '--json');
    expect(JSON.parse(stdout)).toMatchObject({ verdict: 'valid' });
    expect(cluster === 'sim' ? stderr : readFileSync(join(dir, `chatty-${cluster}/members/n1.log`), 'utf8')).toMatch(
      /^loaded\n(.*\n)*got start\n/,
    );
  },
);

it.concurrent('new protocol --from swim writes a protocol whose claims hold, and a search catches a buggy copy', {
  tags: ['slow'],
}, async () => {
  const { stdout } = await hearsay('new', 'protocol', 'my-swim', '--from', 'swim');
  expect(stdout).toMatch(
    /^created: my-swim.mjs\ncreated: my-swim.types.d.ts\nnext: .*--protocol \.\/my-swim.mjs --kill$/,
  );
  const runs = ['sim', 'local'].map((cluster) => {
    const flags = ['--kill', '--time', '20s', '--cluster', cluster, '--out', `swim-${cluster}`];
    return hearsay('nemesis', '--protocol', './my-swim.mjs', ...flags);
  });
  const search = (file: string) =>
    hearsay('explore', '--protocol', file, '--runs', '25', '--seed', 'a', '--out', `found-${file.slice(2, -4)}`);
  const clean = await search('./my-swim.mjs');
  expect([clean.exitCode, clean.stdout], clean.stderr).toEqual([0, expect.stringContaining('valid: no violation in ')]);
  const text = readFileSync(join(dir, 'my-swim.mjs'), 'utf8').replaceAll('my-swim', 'forgiving');
  // Seeded bug: suspects are never declared dead.
  const buggy = text.replace("{ ...timer.claim, status: 'dead' }", 'timer.claim');
  expect(buggy).not.toBe(text);
  writeFileSync(join(dir, 'forgiving.mjs'), buggy);
  const found = await search('./forgiving.mjs');
  expect([found.exitCode, found.stdout], found.stderr).toEqual([1, expect.stringContaining('detection')]);
  for (const run of await Promise.all(runs)) {
    expect([run.exitCode, run.stdout]).toEqual([0, expect.stringMatching(/[✓!] my-swim .*detection/)]);
  }
});

it.concurrent.for([
  ['nothing.mjs', undefined],
  ['syntax.mjs', 'export default {'],
  ['empty.mjs', 'export const a = 1;'],
  ['half.mjs', 'export default { name: "half", init() {} };'],
] as const)('rejects %s with a one-line error', async ([file, text], { expect }) => {
  if (text !== undefined) writeFileSync(join(dir, file), text);
  const { exitCode, stdout, stderr } = await hearsay('nemesis', '--protocol', `./${file}`);
  expect([exitCode, stdout, stderr.split('\n').length], stderr).toEqual([64, '', 1]);
  expect(stderr).toContain(file);
  expect(errorLine(stderr)).toMatchSnapshot();
});
