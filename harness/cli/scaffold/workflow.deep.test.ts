/** Runs generated workflows job by job, on a protocol in the simulator. */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, expect, test } from 'vitest';
import { EXIT } from '../../../util/exit-codes.ts';
import { commit, enterProject, git, protocolWithFanout, writeFiles } from '../../app/subjects/project.testkit.ts';
import { hasProgram } from '../../clusters/requirements.ts';
import type { Options } from '../../gates/suite/proposal/standard-scenarios.ts';
import { resolveOptions } from '../../library/resolve-options.ts';
import { callCli } from '../call-cli.testkit.ts';
import { chartlessCli } from '../chartless-cli.testkit.ts';
import { type Trigger, WorkflowRun } from './runner.testkit.ts';
import { workflowFor } from './workflow.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-workflow-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));
writeFiles(join(root, 'bin'), {
  npm: '#!/bin/sh\n',
  'apt-get': '#!/bin/sh\n',
  npx: `#!/bin/sh\nshift 2; exec '${process.execPath}' '${chartlessCli(root)}' "$@"\n`,
  // Like sudo-rs, it keeps no variable.
  sudo: `#!/bin/sh\nexec env -i 'PATH=${root}/bin:/usr/bin:/bin' "$@"\n`,
  gh: '#!/bin/sh\ncase $2 in repos/team/shop/pulls/7) echo allow-regression ;; */pulls/8) ;; *) exit 1 ;; esac\n',
});

const SUITE = `protocol: ./built.mjs
build: cp "\${SOURCE:-source.mjs}" built.mjs
cluster: sim
members: 6
time: 2s
runs: 1
seed: 1
scenarios:
  steady: {}
`;
const ADDED = { 'hearsay.yaml': `${SUITE}  lossy: { loss: 5% }\n` };
const HARMFUL = { 'source.mjs': protocolWithFanout(5) };
const SLOW = { tags: ['slow'] };

const generated = async (options: Options = {}, build?: string): Promise<string> =>
  (await workflowFor((await resolveOptions({ protocol: 'swim' })).subject, options, build)).text;
const own = (path: string): string => readFileSync(new URL(path, import.meta.url), 'utf8');

/** The change is followed by a harmless commit, so the parent of the branch's head is not its base. */
async function openPullRequest(change: Record<string, string>) {
  const origin = enterProject({
    'hearsay.yaml': SUITE,
    'source.mjs': protocolWithFanout(3),
    '.gitignore': 'built.mjs\nruns\n',
  });
  const fork = commit(origin);
  git(origin, 'branch', '--move', '--force', 'main');
  const text = await generated();
  git(origin, 'checkout', '-b', 'request');
  commit(origin, change);
  const head = commit(origin, { NOTES: 'a' });
  git(origin, 'checkout', 'main');
  const base = commit(origin, { OTHER: 'a' });
  commit(origin, { OTHER: 'b' });
  git(origin, 'checkout', base);
  git(origin, 'merge', '--no-ff', '--no-edit', 'request');
  const request = (...labels: string[]): Trigger => ({
    event_name: 'pull_request',
    sha: git(origin, 'rev-parse', 'HEAD'),
    base_ref: 'main',
    event: { pull_request: { head: { sha: head }, labels: labels.map((name) => ({ name })) } },
  });
  const start = (trigger: Trigger, workflow = text, variables = {}): WorkflowRun =>
    new WorkflowRun(workflow, trigger, {
      origin,
      root: mkdtempSync(join(root, 'run ')),
      shell: (script, cwd, env) =>
        execa('bash', ['-ec', script], {
          ...({ cwd, all: true, reject: false, stdin: 'ignore' } as const),
          env: { ...env, ...variables, USER: String(process.getuid?.()), PATH: `${root}/bin:${process.env.PATH}` },
        }),
    });
  return { text, fork, base, head, request, start, push: { event_name: 'push', sha: head } };
}

test.skipIf(!hasProgram(process.env, 'actionlint'))(
  'actionlint accepts each kind of workflow, and the example',
  async () => {
    const directory = `a: \${{ b }}`;
    commit(enterProject({ '.gitmodules': '', 'package-lock.json': '', [`${directory}/go.mod`]: '' }));
    const texts = [own('../../../examples/release-gate.yml')];
    for (const cwd of ['.', directory]) {
      process.chdir(cwd);
      for (const options of [{}, { cluster: 'netns' }, { cluster: 'docker', image: 'example.org/a' }] as const)
        texts.push(await generated(options));
    }
    writeFiles('.', {
      '.java-version': '21',
      'build.gradle': 'jvmToolchain(11)',
      '.gitattributes': '*.mod filter=lfs',
    });
    texts.push(await generated({}, 'uv sync && sbt assembly'));
    for (const input of texts)
      expect(await execa('actionlint', ['-'], { input, reject: false })).toMatchObject({ stdout: '', exitCode: 0 });
  },
);

async function expectSameAsCommand(change: Record<string, string>, labels: string[], code: number): Promise<void> {
  const { start, request, base } = await openPullRequest({ ...ADDED, ...change });
  const run = start(request(...labels));
  const check = await run.attempt();
  const single = await callCli('test', '--against', base, '--json', ...labels.map((label) => `--${label}`));
  expect([check.exitCode ?? 0, single.code], check.log).toEqual([code, code]);
  expect([...run.jobs.keys()]).toEqual(['plan', 'steady', 'lossy', 'hearsay']);
  const report = run.artifacts.get('hearsay') ?? '';
  const combined = JSON.parse(readFileSync(join(report, 'suite.json'), 'utf8'));
  expect(combined).toEqual(JSON.parse(single.stdout));
  expect(check.summary?.split('\n')[0]).toBe(readFileSync('runs/latest/summary.md', 'utf8').split('\n')[0]);
  for (const scenario of combined.scenarios) expect(existsSync(join(report, scenario.report))).toBe(true);
}

test(
  'a regression has the result of the single command, also in a scenario that was added later',
  { tags: ['slow'] },
  () => expectSameAsCommand(HARMFUL, [], 3),
);
test('so has a harmless change', SLOW, () => expectSameAsCommand({}, [], 0));
test('so has an accepted regression', SLOW, () => expectSameAsCommand(HARMFUL, ['allow-regression'], 0));

test('a lost job fails the check until it is run again', { tags: ['slow'] }, async () => {
  const { start, push } = await openPullRequest(ADDED);
  const run = start(push);
  expect(await run.attempt({ lossy: 'failure' })).toMatchObject({
    exitCode: 2,
    summary: expect.stringContaining('lossy: no result'),
  });
  expect(await run.attempt({ plan: 'kept', steady: 'kept' })).toMatchObject({
    result: 'success',
    summary: expect.stringContaining('2 scenarios passed'),
  });
});

test('a job that is run again replaces its earlier result', { tags: ['slow'] }, async () => {
  const suite = `${SUITE}    slo: { messages_per_operation: "< 25" }\n`.replace(' {}', '');
  const { start, push, text } = await openPullRequest({ 'hearsay.yaml': suite, 'bad.mjs': protocolWithFanout(5) });
  const variables = { SOURCE: 'bad.mjs' };
  const run = start(push, text, variables);
  expect(await run.attempt()).toMatchObject({ exitCode: 3 });
  variables.SOURCE = 'source.mjs';
  expect(await run.attempt({ plan: 'kept' })).toMatchObject({ result: 'success' });
});

test('the results of an earlier attempt do not stand in for a job that did not run', SLOW, async () => {
  const { start, push } = await openPullRequest(ADDED);
  const run = start(push);
  expect((await run.attempt()).result).toBe('success');
  for (const fates of [
    { plan: 'kept', steady: 'kept', lossy: 'failure' },
    { plan: 'kept', steady: 'kept', lossy: 'cancelled' },
    { plan: 'kept', scenario: 'skipped' },
    { lossy: 'success' },
    { plan: 'failure' },
    { plan: 'cancelled' },
  ] as const) {
    const { result, summary } = await run.attempt(fates);
    expect([fates, result, summary]).toEqual([fates, 'failure', expect.stringMatching(/^.*unknown: /)]);
  }
});

test.for([{ 'hearsay.yaml': 'scenarios: {}' }, { 'hearsay.yaml': SUITE.replace('cp ', 'false ') }])(
  'a file without scenarios or a broken build fails the check (%#)',
  SLOW,
  async (change) => {
    const { start, push } = await openPullRequest(change);
    expect((await start(push).attempt()).result).toBe('failure');
  },
);

test('a merge queue that rebases compares with its base, and follows the label', SLOW, async () => {
  const { start, head, fork } = await openPullRequest(HARMFUL);
  const queued = (number: number) =>
    start({
      event_name: 'merge_group',
      sha: head,
      event: { merge_group: { base_sha: fork } },
      ref: `refs/heads/gh-readonly-queue/main/pr-${number}-${fork}`,
    }).attempt();
  expect((await queued(8)).exitCode).toBe(3);
  expect(await queued(7)).toMatchObject({ result: 'success', summary: expect.stringContaining('accepted') });
  expect((await queued(404)).result).toBe('failure');
});

test('a tag is compared with the previous release, and its name stays text', { tags: ['slow'] }, async () => {
  const { start, fork, head } = await openPullRequest(HARMFUL);
  const prefix = '$(false)`false`";\'/v';
  git('.', 'tag', '--message', 'Release', `${prefix}1.9.0`, fork);
  git('.', 'tag', `${prefix}2.0.0-rc1`, `${head}^`);
  git('.', 'tag', `${prefix}2.0.0`, head);
  const run = start({ event_name: 'push', sha: head, ref: `refs/tags/${prefix}2.0.0` });
  expect((await run.attempt()).exitCode).toBe(3);
  expect(run.jobs.get('plan')?.outputs).toMatchObject({ commit: head, base: fork });
});

test('a manual run accepts the regression of a tag, and the first release is not compared', SLOW, async () => {
  const { start, fork, base, head } = await openPullRequest(HARMFUL);
  const manual = { event_name: 'workflow_dispatch', inputs: { 'allow-regression': true } };
  for (const [tag, sha, expected] of [
    ['v1.0.0', fork, ''],
    ['v1.0.1', base, fork],
    ['v2.0.0', head, base],
  ] as const) {
    git('.', 'tag', tag, sha);
    const run = start({ ...manual, sha, ref: `refs/tags/${tag}` });
    expect([(await run.attempt()).result, run.jobs.get('plan')?.outputs?.base]).toEqual(['success', expected]);
  }
});

test('the result says so if a tag has earlier ones, and none of them is its previous release', SLOW, async () => {
  const { start, fork, head } = await openPullRequest(HARMFUL);
  git('.', 'tag', 'autumn-2026', fork);
  git('.', 'tag', 'winter-2027', head);
  const { result, summary } = await start({ event_name: 'push', sha: head, ref: 'refs/tags/winter-2027' }).attempt();
  expect([result, summary?.split('\n')[0]]).toEqual(['success', expect.stringContaining('not compared')]);
  git('.', 'checkout', head);
  expect((await callCli('test')).stdout).toMatch(/^Not tested\n.*not compared.*winter-2027/m);
});

test("an upgrade's job is not due for a branch, and for a tag finds the release that a break names", SLOW, async () => {
  const upgrade = `upgrade:
    steps: [checkpoint, upgrade: all, checkpoint, rollback: all, checkpoint]
    upgradePolicy: { break: { from: v1.0.0, phase: rollback, reason: a new format } }`;
  const { start, push, fork } = await openPullRequest({ 'hearsay.yaml': `${SUITE}  ${upgrade}\n` });
  git('.', 'tag', 'v1.0.0', fork);
  expect(await start(push).attempt()).toMatchObject({ result: 'success', summary: expect.stringContaining('not due') });
  const { result, summary, log } = await start({ ...push, ref: 'refs/tags/v2.0.0' }).attempt();
  expect(result, log).toBe('success');
  expect(summary).not.toContain('in this clone');
});

test('a tag fails the check if the checkout was made shallow', SLOW, async () => {
  const { start, push, text } = await openPullRequest({});
  const run = start({ ...push, ref: 'refs/tags/v1.0.0' }, text.replace('fetch-depth: 0', 'fetch-depth: 1'));
  expect((await run.attempt()).result).toBe('failure');
  expect(run.jobs.get('plan')?.log).toContain('shallow');
});

test('--previous-release cannot pass for a test', async () => {
  commit(enterProject({ 'hearsay.yaml': SUITE }));
  expect(await callCli('test', '--previous-release', 'v1.0.0')).toMatchObject({ code: 0, stdout: '' });
  for (const extra of ['steady', '--against=HEAD', '--json'])
    expect((await callCli('test', '--previous-release', 'v1.0.0', extra)).code).toBe(EXIT.usage);
});

test("a checkout of the pull request's head is compared with the merge base", SLOW, async () => {
  const { start, request, text, head, fork } = await openPullRequest(HARMFUL);
  const run = start(request(), text.replace(/( +)fetch-depth: 0/, `$&\n$1ref: ${head}`));
  expect((await run.attempt()).exitCode).toBe(3);
  expect(run.jobs.get('plan')?.outputs).toMatchObject({ commit: head, base: fork });
});

test("as root, the build has the job's variables, and a failure stays one", SLOW, async () => {
  const { start, push } = await openPullRequest({ "it's $a.mjs": protocolWithFanout(3), 'source.mjs': 'broken' });
  const text = await generated({ cluster: 'netns' });
  expect(await start(push, text, { SOURCE: "it's $a.mjs" }).attempt()).toMatchObject({ result: 'success' });
  const broken = start(push, text);
  await broken.attempt();
  expect(broken.jobs.get('steady')?.result).toBe('failure');
});

test.for(['0.5.0', '0.6.0'])('the workflow that %s wrote keeps working', SLOW, async (release) => {
  const { start, request, push } = await openPullRequest(HARMFUL);
  const text = own(`__snapshots__/workflow-${release}.yml`);
  for (const [trigger, code] of [
    [request(), 3],
    [request('allow-regression'), 0],
    [push, 0],
  ] as const) {
    const run = start(trigger, text);
    const { exitCode = 0, summary } = await run.attempt();
    expect([exitCode, summary]).toEqual([code, expect.stringContaining(`exit code ${code}`)]);
    expect(existsSync(join(run.artifacts.get('hearsay') ?? '', 'report.html'))).toBe(true);
  }
});
