/** Results and output are safe to publish. canaries.kernel.test.ts has the real systems. */
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { NO_BROWSER, startBrowser } from '../../cli/chromium.testkit.ts';
import { canaryProject, pathOf } from './canaries.testkit.ts';

const PROTOCOL = { HEARSAY_PROTOCOLS: pathOf('protocol.mjs') };
const RUN = ['nemesis', '--protocol', pathOf('protocol.mjs'), '--members', '3', '--time', '2s', '--seed', '1'];
const SIM = [...RUN, '--cluster', 'sim'];
const SLOW = { tags: ['slow'] };

test.for(['sim', 'local'])('a crash on %s is quoted without its secrets', async (cluster, context) => {
  const { hearsay, set, leaks, read } = canaryProject(context);
  const { code, output } = await hearsay([...RUN, ...set, '--cluster', cluster], { CRASHES: '1' });
  expect(code, output).toBe(1);
  expect(read('runs/latest/history.jsonl')).toContain('denied: [masked:GOSSIP_KEY]');
  expect(leaks()).toEqual([]);
});

test('a run is checked without its secret settings, and replayed with them', { tags: ['slow'] }, async (context) => {
  const { hearsay, set, leaks, read } = canaryProject(context);
  // authToken keeps its default, which is masked too, but need not be passed.
  const given = set.slice(2);
  const { code } = await hearsay([...SIM, ...given, '--out', 'runs/a']);
  expect(read('runs/a/plan.json')).toContain('"authToken": "[masked:default-authToken]"');
  expect((await hearsay(['check', 'runs/a'], PROTOCOL)).code).toBe(code);
  const replay = ['nemesis', '--plan', 'runs/a/plan.json', '--cluster', 'sim', '--out', 'runs/b'];
  expect(await hearsay(replay, PROTOCOL)).toMatchObject({
    code: 64,
    output: expect.stringContaining('--set beat.password='),
  });
  expect((await hearsay([...replay, ...given], PROTOCOL)).code).toBe(code);
  const [a, b] = ['a', 'b'].map((run) => JSON.parse(read(`runs/${run}/verdict.json`)).historyHash);
  expect(b).toBe(a);
  expect(leaks()).toEqual([]);
});

test('a sweep, an upgrade, a comparison and capacity leak nothing', SLOW, async (context) => {
  const { hearsay, set, settings, env, leaks } = canaryProject(context);
  for (const args of [
    [...SIM, '--runs', '2', '--set', `beat.password=${settings.password},${env.DB_PASSWORD}`],
    [...SIM.slice(0, 5), '--cluster', 'sim', ...set, '--rollout', '--upgrade-to', `beat.password=${env.DB_PASSWORD}`],
    [...SIM, ...set, '--runs', '2', '--out', 'runs/a'],
    [...SIM, '--runs', '2', '--out', 'runs/b'],
    ['compare', 'runs/a', 'runs/b', '--out', 'runs/c'],
    ['capacity', ...RUN.slice(1, 5), ...set, '--runs', '1'],
  ]) {
    const { code, output } = await hearsay(args);
    expect(code, output).toBeLessThan(64);
  }
  expect(leaks()).toEqual([]);
});

test('test masks the output of its build, and leaves no earlier result under latest if that fails', {
  tags: ['slow'],
}, async (context) => {
  const { hearsay, write, dir, leaks } = canaryProject(context);
  const build =
    'echo "key $GOSSIP_KEY $DB_CREDENTIALS $APP_SECRETS"; printf %s "$DB_PASSWORD" >/dev/stderr; test -z "$BROKEN"';
  const suite = { protocol: 'swim', cluster: 'sim', members: 3, time: '5s', runs: 1, build, scenarios: { a: null } };
  write('hearsay.yaml', JSON.stringify(suite));
  const hasLatest = (): boolean => existsSync(join(dir, 'runs/latest/junit.xml'));
  expect(await hearsay(['test'])).toMatchObject({
    code: 0,
    output: expect.stringContaining('key [masked:GOSSIP_KEY]'),
  });
  await hearsay(['test', '--help']);
  expect((await hearsay(['nemesis', '--plan', 'runs/latest/typo.json'])).code).toBe(64);
  expect(hasLatest()).toBe(true);
  expect(await hearsay(['test'], { BROKEN: '1' })).toMatchObject({
    code: 1,
    output: expect.stringContaining(':DB_PASSWORD]'),
  });
  expect([hasLatest(), leaks()]).toEqual([false, []]);
});

test('no format of any command has a secret setting', SLOW, async (context) => {
  const { hearsay, set, settings, env, write, leaks } = canaryProject(context);
  const subject = [...RUN.slice(1, 5), ...set];
  const named = Object.fromEntries(Object.entries(settings).map(([key, value]) => [`beat.${key}`, value]));
  write(
    'hearsay.yaml',
    JSON.stringify({ protocol: RUN[2], cluster: 'sim', time: '2s', set: named, runs: 2, scenarios: { a: null } }),
  );
  write('slo.yaml', `# Measured on ${env.DATABASE_URL}\r\nfailed_share: "< 90%"\r\n`);
  const plan = JSON.parse((await hearsay([...SIM, ...set, '--plan-only'])).stdout);
  Object.assign(plan.channels[0].settings, settings);
  write('plan.json', JSON.stringify(plan));
  const program = `cd . && node '${pathOf('../../../examples/nodes/broadcast.mjs')}' ${env.DATABASE_URL}`;
  for (const args of [
    [...SIM, ...set, '--slo', 'slo.yaml', '--markdown'],
    ['test', '--json'],
    ['list', 'beat', '--json'],
    ['explore', ...subject, '--runs', '2', '--json'],
    ['explore', ...subject, '--runs', '2', '--job', '2'],
    ['shrink', 'plan.json', '--json'],
    ['replay', 'plan.json', '--break'],
    ['capacity', ...subject, '--runs', '1', '--json'],
    ['tune', ...subject, '--kill', '--time', '5s', '--try', `beat.authToken=${env.GOSSIP_KEY}`, '--out', 'runs/t'],
    ['nemesis', '--program', program, '--time', '1s', '--members', '2', '--json'],
  ]) {
    const crashes = !['capacity', 'tune'].includes(args[0] ?? '') && { CRASHES: '1' };
    const { code, output } = await hearsay(args, { ...PROTOCOL, ...crashes });
    expect.soft(code, output.slice(0, 500)).toBeLessThan(64);
  }
  expect(leaks()).toEqual([]);
});

test('watch prints no password', async (context) => {
  const { hearsay, env, leaks } = canaryProject(context);
  const member = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  context.onTestFinished(() => void member.close());
  await once(member, 'listening');
  const address = `127.0.0.1:${(member.address() as AddressInfo).port}`;
  const watch = ['watch', '--system', pathOf('adapter.mjs'), '--for', '4s', '--addresses'];
  expect((await hearsay([...watch, address])).output).toContain('ops:[masked:HEARSAY_PASSWORD]');
  expect((await hearsay([...watch, `http://ops:${env.DB_PASSWORD}@${address}`])).code).toBe(64);
  expect(leaks()).toEqual([]);
});

test.skipIf(NO_BROWSER)("graphics keep their size under Jenkins' content policy", SLOW, async (context) => {
  const { hearsay, read } = canaryProject(context);
  await hearsay(['nemesis', '--cluster', 'sim', '--protocol', 'swim', '--partition', '--seed', '1']);
  const browser = await startBrowser();
  context.onTestFinished(() => browser.close());
  const page = await browser.newPage({ viewport: { width: 1600, height: 900 } });
  const policy = `<meta http-equiv="Content-Security-Policy" content="default-src 'none'; img-src 'self'; style-src 'self'">`;
  await page.setContent(policy + read('runs/latest/report.html'));
  const widest = (selector: string): Promise<number> =>
    page.evaluate(`Math.max(...[...document.querySelectorAll('${selector}')].map((one) => one.clientWidth))`);
  expect([await widest('.swatch'), await widest('.narrow-screen svg')]).toEqual([22, 0]);
  expect(await widest('svg')).toBeLessThan(1300);
});
