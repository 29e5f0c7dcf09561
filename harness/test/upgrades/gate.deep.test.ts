/** The scenario `upgrade` and its policies, for a custom protocol in the simulator. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { commit, git } from '../../app/subjects/project.testkit.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { type Edit, edit, gate, release, sourceOf } from './release.testkit.ts';

const HARMLESS: Edit[] = [['p.mjs', 'ctx.send(peer, news)', 'ctx.send(peer, { ...news, v: 2 })']];
const NEW_WIRE: Edit[] = [
  ['p.mjs', 'ctx.send(peer, news)', 'ctx.send(peer, { raw: news })'],
  ['p.mjs', 'decode: (raw)', 'decode: (all, _, raw = all?.raw ?? all)'],
];
const NEW_FILE: Edit[] = [
  ['p.mjs', 'ctx.persist(news);', 'ctx.persist(news); ctx.persist(null);'],
  ['p.mjs', '[]) remember', '[]) if (news) remember'],
];

function change(edits: readonly Edit[], scenario: object = {}): void {
  const files = { 'p.mjs': sourceOf('../../../examples/my-protocol.mjs') };
  release(files, { protocol: './p.mjs', cluster: 'sim', members: 3, ...scenario });
  edit(edits);
}

const intended = (from: string, ...phase: string[]) => ({ break: { from, phase, reason: 'a <b>new</b> format' } });

it('passes a harmless change on counted values, and is not due without --against', async () => {
  change(HARMLESS);
  const { code, statuses, phases } = await gate();
  expect([code, statuses]).toEqual([0, 'passed, passed, passed, passed, passed']);
  // 3 checkpoints, 3 senders, 4 broadcasts and 2 receivers.
  expect(phases[0]?.counts).toEqual({ checkpoints: 3, expected: 72, found: 72 });
  expect(await callCli('test')).toMatchObject({ code: 0, stdout: expect.stringContaining('1 not due') });
});

it('runs each path as often as --runs says, beside as many controls, and notes a break that did not occur', async () => {
  change(HARMLESS, { upgradePolicy: intended('v1', 'mixed') });
  expect(await gate('--runs', '2', '--out', 'runs/two')).toMatchObject({
    code: 0,
    notes: ['the intended break did not occur in the phase mixed'],
  });
  const runsIn = (directory: string) =>
    readdirSync(`runs/two/upgrade/${directory}`).filter((name) => /^run-/.test(name));
  const directories = ['rolling', 'full-stop'].flatMap((path) => [`${path}/upgrade`, `${path}/control`]);
  expect(directories.map((each) => runsIn(each).length)).toEqual([2, 2, 2, 2]);
});

it('names the phase and the sides in every format, in spite of --allow-regression, and when combined', async () => {
  change(NEW_WIRE);
  const sides = /hile mixed, n1 and n2 \(old\) got 0 of \d+ broadcasts from n3 \(new\)/;
  const { code, text, phases } = await gate('--allow-regression', '--out', 'runs/part');
  expect([code, text]).toEqual([1, expect.stringMatching(sides)]);
  const combined = await gate('--allow-regression', '--combine', 'runs/part', '--out', 'runs/all');
  expect(combined).toMatchObject({ code, phases });
  for (const file of ['report.html', 'summary.md', 'junit.xml'])
    expect(readFileSync(`runs/all/${file}`, 'utf8').replaceAll('\\', '')).toMatch(sides);
  expect(existsSync(`runs/all/upgrade/${phases[0]?.reports?.control}`)).toBe(true);
});

it.each<[object, Edit[], number, string]>([
  [{}, NEW_FILE, 1, 'passed, failed, not tested, passed, failed'],
  [{ rollback: 'mixed' }, NEW_FILE, 1, 'passed, failed, not tested, passed, skipped'],
  [{ rollback: 'never' }, NEW_FILE, 0, 'passed, skipped, passed, passed, skipped'],
  [{ rollback: 'never' }, NEW_WIRE, 1, 'failed, skipped, not tested, passed, skipped'],
  [{ rolling: false }, NEW_WIRE, 0, 'skipped, skipped, skipped, passed, passed'],
  [{ rolling: false, rollback: 'never' }, NEW_FILE.slice(0, 1), 1, 'skipped, skipped, skipped, failed, skipped'],
  [{ rolling: false }, NEW_FILE, 1, 'skipped, skipped, skipped, passed, failed'],
  [intended('v1', 'mixed'), [...NEW_WIRE, ...NEW_FILE], 1, 'excused, not tested, not tested, passed, failed'],
  [intended('v1', 'mixed-rollback', 'rollback'), NEW_FILE, 0, 'passed, excused, passed, passed, excused'],
])('the policy %j excuses only its phases', { tags: ['slow'] }, async (upgradePolicy, edits, code, statuses) => {
  change(edits, { upgradePolicy });
  expect(await gate()).toMatchObject({ code, statuses });
});

it('passes no phase that a break keeps from being tested, unless the break names it', async () => {
  change(NEW_WIRE, { upgradePolicy: { ...intended('v1', 'mixed'), rollback: 'never' } });
  const statuses = 'excused, skipped, not tested, passed, skipped';
  expect(await gate()).toMatchObject({ code: 2, statuses, notes: [expect.stringContaining('[mixed, completion]')] });
  edit([['hearsay.yaml', '["mixed"]', '["mixed", "completion"]']]);
  expect(await gate()).toMatchObject({ code: 0, statuses, notes: [] });
});

it('does not pass if every phase is excused', async () => {
  const upgradePaths = { rolling: [{ upgrade: 'n1' }, 'checkpoint'] };
  change(NEW_WIRE, { upgradePaths, upgradePolicy: intended('v1', 'mixed') });
  expect(await gate()).toMatchObject({ code: 2, statuses: 'excused' });
});

it('ties a break to the revision before it, and to earlier releases', { tags: ['slow'] }, async () => {
  change([], { upgradePolicy: { ...intended('v2', 'mixed', 'completion'), rollback: 'never' } });
  commit('.');
  git('.', 'tag', 'v2');
  commit('.');
  edit(NEW_WIRE);
  expect(await gate('--against', 'v1', '--out', 'runs/a')).toMatchObject({ code: 0 });
  expect(readFileSync('runs/a/report.html', 'utf8')).toContain('a &lt;b&gt;new');
  expect(await gate()).toMatchObject({ code: 1, text: expect.stringContaining('the break from v2 excuses nothing') });
});

it('takes no branch as the revision of a break', { tags: ['slow'] }, async () => {
  change(NEW_WIRE, { upgradePolicy: intended('HEAD', 'mixed') });
  expect(await gate()).toMatchObject({ code: 1, text: expect.stringContaining('nor a tag') });
});

it("upgrades in a user's own steps, also under a fault", async () => {
  const steps = [{ delay: '20ms' }, { upgrade: ['n1', 'n2'] }, 'heal', 'checkpoint', { rollback: 'all' }, 'checkpoint'];
  change(NEW_FILE, { upgradePaths: undefined, steps });
  expect(await gate()).toMatchObject({ code: 1, statuses: 'passed, failed' });
});

it.each([
  [{}, 1, 'failed'],
  [{ rolling: false }, 2, 'skipped'],
])(
  'does not pass a break within one rolling step, with the policy %j',
  { tags: ['slow'] },
  async (upgradePolicy, code, statuses) => {
    change(NEW_WIRE, { upgradePolicy, upgradePaths: { all: ['checkpoint', { upgrade: 'all' }, 'checkpoint'] } });
    expect(await gate()).toMatchObject({ code, statuses });
  },
);

it('does not pass the phases in which an excused violation may go on', { tags: ['slow'] }, async () => {
  const twice = "if (news.origin === ctx.self) ctx.emit({ ...news, kind: 'deliver', originLife: news.life });";
  change([['p.mjs', 'ctx.persist(news);', `ctx.persist(news); ${twice}`]], { upgradePolicy: intended('v1', 'mixed') });
  expect(await gate()).toMatchObject({
    code: 1,
    statuses: expect.stringMatching(/^excused, not tested, not tested, failed/),
  });
});
