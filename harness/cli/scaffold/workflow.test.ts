import { expect, onTestFinished, test, vi } from 'vitest';
import { parse } from 'yaml';
import { commit, enterProject, git, writeFiles } from '../../app/subjects/project.testkit.ts';
import type { Options } from '../../gates/suite/proposal/standard-scenarios.ts';
import { resolveOptions } from '../../library/resolve-options.ts';
import { evaluate } from './runner.testkit.ts';
import { workflowFor } from './workflow.ts';

/** Evaluates expressions as GitHub does. Only a string literal has a value here. */
const evaluated = (text: string): string =>
  text.replace(/\$\{\{\s*(?:'([^']*)'|.*?)\s*\}\}/gs, (_, literal) => literal ?? 'EVALUATED');

test.each([`\${{ github.token }}`, `a$\${{'b'}}\${{`, 'a\nb: c', 'a: #b'])('the name %j stays text', async (name) => {
  commit(enterProject({ [`${name}/go.mod`]: '' }));
  process.chdir(name);
  const { subject } = await resolveOptions({ protocol: 'swim' });
  const { defaults, steps } = parse((await workflowFor(subject, { image: `example.org/${name}` }, undefined)).text).jobs
    .scenario;
  expect(evaluated(defaults.run['working-directory'])).toBe(name);
  expect(evaluated(steps[2].with['cache-dependency-path'])).toBe(`${name}/go.mod`);
  expect(evaluated(steps[4].run)).toMatch(/^docker pull (?!.*EVALUATED)/s);
});

async function workflowOf(options: Options = {}) {
  const { text, gaps } = await workflowFor((await resolveOptions({ protocol: 'swim' })).subject, options, undefined);
  const { on, jobs } = parse(text);
  return { text, gaps, branches: on.push.branches, steps: jobs.scenario.steps };
}

const INSTALLED = {
  'package.json': '{"devDependencies": {"hearsay": "file:h.tgz"}}',
  'h.tgz': '',
  'package-lock.json': '',
};

test('warns of an ignored archive or lock file, until it is tracked', async () => {
  const root = enterProject({ ...INSTALLED, '.gitignore': '*.tgz\n*-lock.json\n' });
  commit(root);
  expect((await workflowOf()).gaps).toEqual([
    'hearsay: git ignores ./h.tgz; run: git add --force ./h.tgz',
    'package-lock.json: git ignores ./package-lock.json; run: git add --force ./package-lock.json',
  ]);
  git(root, 'add', '--force', 'h.tgz', 'package-lock.json');
  expect((await workflowOf()).gaps).toEqual([]);
});

test.each([
  ['shop:1', false],
  ['team/shop', false],
  ['localhost:5000/shop', false],
  ['docker.io/library/redis:7', true],
  ['registry:5000/shop', true],
])('pulls %s: %s', async (image, isPulled) => {
  commit(enterProject(INSTALLED));
  const { text, gaps } = await workflowOf({ image, cluster: 'docker' });
  expect([text.includes('docker pull'), gaps.length, text.includes('nftables')]).toEqual([
    isPulled,
    Number(!isPulled),
    true,
  ]);
});

test('fetches the files of Git LFS in every job if there are any', async () => {
  commit(enterProject({ 'data.bin': '' }));
  expect((await workflowOf()).text).not.toContain('lfs');
  for (const pattern of ['*.bin', 'untracked.tgz']) {
    writeFiles('.', { '.gitattributes': `${pattern} filter=lfs`, 'untracked.tgz': '' });
    expect((await workflowOf()).text.match(/lfs: true/g)).toHaveLength(3);
  }
});

test('a push and the label allow-regression cancel a running gate, and no other label does', async () => {
  enterProject(INSTALLED);
  const condition = parse((await workflowOf()).text).concurrency['cancel-in-progress'].slice(3, -2);
  const cancels = (name?: string) => evaluate(condition, { github: { event: { label: name && { name } } } });
  expect([undefined, 'allow-regression', 'docs'].map(cancels)).toEqual([true, true, false]);
});

test("follows the repository's default branch and submodules", async () => {
  const root = enterProject({ '.gitmodules': '' });
  commit(root);
  git(root, 'branch', '--move', '--force', 'trunk');
  expect(await workflowOf()).toMatchObject({
    branches: ['trunk'],
    text: expect.stringContaining('submodules: recursive'),
  });
  git(root, 'branch', 'main');
  expect((await workflowOf()).branches).toEqual(['main', 'master']);
  git(root, 'symbolic-ref', 'refs/remotes/origin/HEAD', 'refs/remotes/origin/c++');
  expect((await workflowOf()).branches).toEqual(['c\\+\\+']);
});

test('names the Go that is installed, and not the oldest that go.mod allows', async () => {
  const root = enterProject({ 'go.mod': 'module a\n\ngo 1.21\n', 'bin/go': '#!/bin/sh\necho go1.26.8\n' });
  vi.stubEnv('PATH', `${root}/bin:${process.env.PATH}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  expect((await workflowOf()).steps[2].with['go-version']).toBe('1.26.8');
});

test.each([
  [
    'pnpm-lock.yaml',
    '',
    'pnpm',
    '12.1.0',
    ['npm install --global --force pnpm@12.1.0', 'pnpm install --frozen-lockfile'],
  ],
  ['yarn.lock', '', 'yarn', '1.22.22', ['npm install --global --force yarn@1.22.22', 'yarn install --frozen-lockfile']],
  [
    'yarn.lock',
    '__metadata:\n',
    'yarn',
    '4.9.0',
    ['npm install --global --force @yarnpkg/cli-dist@4.9.0', 'yarn install --immutable'],
  ],
  [
    'yarn.lock',
    '__metadata:\n',
    'yarn',
    '1.22.22',
    ['npm install --global --force @yarnpkg/cli-dist', 'yarn install --immutable'],
  ],
])('installs the package manager of %s %j, %s %s', async (lock, text, program, version, expected) => {
  const root = enterProject({ [lock]: text, [`bin/${program}`]: `#!/bin/sh\necho ${version}\n` });
  vi.stubEnv('PATH', `${root}/bin:${process.env.PATH}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  expect((await workflowOf()).steps.slice(2, 4)).toEqual(expected.map((run) => ({ run })));
});

test('lets npm 12 fetch hearsay from git', async () => {
  enterProject({ ...INSTALLED, 'package.json': '{"devDependencies": {"hearsay": "git+https://example.org/h.git"}}' });
  expect((await workflowOf()).steps[2]).toEqual({ run: 'npm ci --allow-git=root' });
});
