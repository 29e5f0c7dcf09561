/** What the commands say about a user's protocol or adapter: its mistakes, and its caveat. */
// @module-tag slow
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { EXIT } from '../../util/exit-codes.ts';
import { callCli, callCliWithEnv } from './call-cli.testkit.ts';
import { chartlessCli } from './chartless-cli.testkit.ts';
import { errorLine } from './wording.testkit.ts';

const dir = mkdtempSync(join(tmpdir(), 'hearsay-declarations-'));
afterAll(() => rmSync(dir, { recursive: true, force: true }));
const cli = chartlessCli(dir);
const hearsay = (...args: string[]) => execa(process.execPath, [cli, ...args], { cwd: dir, reject: false });
const at = (name: string): string => join(dir, name);
const SMALL = ['--members', '3', '--time', '5s', '--seed', 'a'];

function declare(name: string, fields: string): string {
  writeFileSync(at(name), `import mine from './mine.mjs';\nexport default { ${fields} };`);
  return at(name);
}

beforeAll(() => hearsay('new', 'protocol', 'mine'));

it('refuses a misspelt bound, also with worker threads', async () => {
  const file = declare('typo.mjs', '...mine, bounds: (...args) => ({ ...mine.bounds(...args), detectonMs: 1 })');
  const { exitCode, stderr } = await hearsay('explore', '--protocol', file, '--runs', '4', '--parallel', '2', ...SMALL);
  expect([exitCode, errorLine(stderr)]).toEqual([EXIT.usage, expect.stringMatching(/detectonMs.*detectionMs\?$/)]);
});

it.each([
  ['--system', '...mine', '--protocol'],
  ['--system', "name: 'a', role: 'membership', workloads: [], go: '.', command() {}", '--protocol'],
  ['--system', "name: 'b', role: 'membership', workloads: [], program: '.'", '--protocol'],
  ['--protocol', "name: 'c', program: 'c', go: '.', command() {}, connect() {}", '--system'],
])('points from %s with { %s } to %s', async (flag, fields, other) => {
  const { code, stderr } = await callCli('nemesis', flag, declare(`swapped-${fields.replace(/\W/g, '')}.mjs`, fields));
  expect([code, errorLine(stderr)]).toEqual([EXIT.usage, expect.stringMatching(`; pass it with ${other}$`)]);
});

it('refuses a custom protocol on docker before it looks for an engine', async () => {
  const { code, stderr } = await callCli('nemesis', '--protocol', at('mine.mjs'), '--cluster', 'docker');
  expect([code, errorLine(stderr)]).toEqual([EXIT.usage, expect.stringMatching(/mine is a custom protocol.*netns/)]);
  expect(stderr.split('; ').at(-1)).not.toContain('docker');
});

it('shows the caveat beside each result', async () => {
  const environment = { HEARSAY_PROTOCOLS: declare('model.mjs', "...mine, caveat: 'only a model'") };
  const call = (...args: string[]) => callCliWithEnv(environment, ...args);
  const subject = ['--protocol', 'mine', ...SMALL];
  const run = [...subject, '--cluster', 'sim'];
  await call('nemesis', ...run, '--out', at('run'));
  await call('explore', ...subject, '--runs', '2', '--parallel', '1', '--keep-going', '--out', at('search'));
  const sweep = await call('nemesis', ...run, '--set', 'mine.fanout=2,3', '--runs', '1', '--out', at('sweep'));
  expect(sweep.stdout).toContain('only a model');
  const ofRun = ['junit.xml', 'summary.md', 'summary.json', 'report.html', 'report.json', 'verdict.json'];
  expect(readFileSync(at('run/metrics.prom'), 'utf8')).toMatch(/^hearsay_caveat\{.*text="only a model"\} 1$/m);
  for (const file of [...ofRun.map((name) => `run/${name}`), 'search/explore.json', 'sweep/report.html'])
    expect(readFileSync(at(file), 'utf8'), file).toMatch(/only a model/i);
  const comparisons = ['run', 'search'].flatMap((name) =>
    [[], ['--markdown'], ['--json']].map((format) => ['compare', at(name), at(name), ...format]),
  );
  for (const args of [...comparisons, ['replay', at('run'), '--json'], ['replay', at('run'), '--break']])
    expect((await call(...args)).stdout, args.join(' ')).toContain('only a model');
});

it('mentions short timeouts only for a protocol that has a quick profile', async () => {
  const settings = 'Object.fromEntries(Object.entries(mine.settings).map(([key, { quick, ...rest }]) => [key, rest]))';
  const run = async (protocol: string, out: string) =>
    (await callCli('nemesis', '--protocol', protocol, '--cluster', 'sim', ...SMALL, '--out', at(out))).stdout;
  expect(await run('swim', 'quick')).toContain('short test timeouts');
  const plain = await run(declare('plain.mjs', `...mine, settings: ${settings}`), 'plain');
  expect([plain.includes('Properties'), plain.includes('short test timeouts')]).toEqual([true, false]);
});

it('lists each name once if a plan has an unknown protocol', async () => {
  const { stdout } = await callCli('nemesis', '--protocol', 'swim', '--plan-only', ...SMALL);
  writeFileSync(at('plan.json'), stdout.replace(/("protocol": ?)"swim"/, '$1"nosuch"'));
  const { stderr } = await callCli('nemesis', '--plan', at('plan.json'));
  expect(stderr.match(/ consul,/g)).toHaveLength(1);
});

it('reads exclusions in --faults', async () => {
  const search = (faults: string) =>
    callCli('explore', '--protocol', 'swim', '--faults', faults, '--runs', '1', '--parallel', '1', '--json', ...SMALL);
  for (const faults of ['all,-kill,-discovery', '-kill,-discovery']) {
    const { space } = JSON.parse((await search(faults)).stdout);
    expect([space.excludedFaults, space.faults, space.deploys]).toEqual([['kill', 'discovery'], undefined, true]);
  }
  expect(errorLine((await search('loss,-kill')).stderr)).toContain('combines a list of kinds');
  expect(errorLine((await search('all,-kil')).stderr)).toContain('did you mean kill?');
});
