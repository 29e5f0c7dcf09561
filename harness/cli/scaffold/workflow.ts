/** The GitHub workflow that `init` writes. */
import { existsSync } from 'node:fs';
import { join, relative } from 'node:path';
import { stringify } from 'yaml';
import { installedPrefix, shellQuote } from '../../app/execution/self-command.ts';
import { isAdapter } from '../../app/subjects/builtin-systems.ts';
import type { Subject } from '../../app/subjects/subject.ts';
import type { Options } from '../../gates/suite/proposal/standard-scenarios.ts';
import { packageManager } from './package-manager.ts';
import {
  defaultBranch,
  directoryWith,
  goVersionIn,
  ignoredProblem,
  installProblem,
  repositoryRoot,
} from './project.ts';
import type { NewFile } from './write-files.ts';

/** The first part of such an image's name is a host. For any other name, Docker Hub may have a stranger's image. */
const HAS_REGISTRY = /^(?!localhost[:/]|127\.)[^/]*[.:][^/]*\//;

export interface Workflow extends NewFile {
  /** What the runner will lack. */
  readonly gaps: readonly string[];
}

const fromRoot = (path: string): string => relative(repositoryRoot(), path) || '.';
const expression = (text: string): string => `\${{ ${text} }}`;

/**
 * Formats a user's text as a value on one line. GitHub evaluates `${{` in any YAML string, so an expression has to
 * produce it.
 */
function scalar(text: string): string {
  const literal = text.replace(/\$\{\{/g, (opening) => expression(`'${opening}'`));
  return /\p{Cc}/u.test(literal) ? JSON.stringify(literal) : stringify(literal, { lineWidth: 0 }).trim();
}

/** Returns the steps that install the project and the subject. */
async function setUpSteps({ only }: Subject, options: Options, build: string | undefined, cluster: string) {
  const { binary, image } = options;
  const steps: string[] = [];
  const problem = await installProblem();
  const gaps = problem === undefined ? [] : [`hearsay: ${problem}`];
  const run = (command: string): number => steps.push(`- run: ${scalar(command)}`);
  const goModule = directoryWith('go.mod');
  if (goModule !== undefined) {
    // The version in go.mod is only the oldest that the module allows.
    const version = await goVersionIn(goModule);
    const file = scalar(fromRoot(join(goModule, 'go.mod')));
    const choice = version === undefined ? `go-version-file: ${file}` : `go-version: ${version}`;
    steps.push('- uses: actions/setup-go@v6', '  with:', `    ${choice}`, `    cache-dependency-path: ${file}`);
  }
  const { lock, directory, setUp, install } = await packageManager();
  if (setUp !== undefined) run(setUp);
  run(install);
  const ignored = await ignoredProblem(join(directory, lock));
  if (ignored !== undefined) gaps.push(`${lock}: ${ignored}`);
  const installDir = fromRoot(directory);
  if (installDir !== fromRoot('.')) steps.push(`  working-directory: ${scalar(installDir)}`);

  // The image of hearsay's containers is made of the runner's tools.
  const packages =
    cluster === 'netns' || cluster === 'docker' ? ['iproute2', 'nftables', 'iptables', 'libfaketime'] : [];
  if (isAdapter(only) && cluster !== 'sim' && (binary ?? image) === undefined && only.program !== 'node') {
    const name = /^apt-get install ([\w.+ -]+)$/.exec(only.install ?? '')?.[1];
    if (name !== undefined) packages.push(name);
    else if (build === undefined) gaps.push(`${only.program}: add a step that installs it, unless the runner has it`);
  }
  if (packages.length > 0) run(`sudo apt-get update && sudo apt-get install -y ${packages.join(' ')}`);
  if (build === undefined && image !== undefined) {
    if (HAS_REGISTRY.test(image)) run(`docker pull ${shellQuote(image)}`);
    else
      gaps.push(`the image ${image}: add build: COMMAND to hearsay.yaml, or a step that pulls it from your registry`);
  } else if (build === undefined && binary !== undefined) gaps.push(`${binary}: add build: COMMAND to hearsay.yaml`);
  if (cluster === 'kubernetes') gaps.push('a Kubernetes cluster: add a step that configures kubectl');
  return { steps, gaps };
}

export async function workflowFor(subject: Subject, options: Options, build: string | undefined): Promise<Workflow> {
  const cluster =
    options.cluster === undefined || options.cluster === 'auto' ? subject.defaults.cluster : options.cluster;
  const { steps, gaps } = await setUpSteps(subject, options, build, cluster);
  const dir = fromRoot('.');
  // Each project of a repository has its own workflow.
  const name = dir === '.' ? 'hearsay' : `hearsay-${dir.replace(/\W+/g, '-')}`;
  const needsRoot = cluster === 'netns';
  const branch = await defaultBranch();
  // A filter is a pattern, and within a list it needs quotes.
  const branches = branch === undefined ? 'main, master' : JSON.stringify(branch.replace(/[+!]/g, '\\$&'));
  const submodules = existsSync(join(repositoryRoot(), '.gitmodules')) ? '\n          submodules: recursive' : '';
  const text = `# Runs the scenarios of hearsay.yaml. A pull request is also compared with its base, and the label
# allow-regression accepts a regression.
name: ${name}
on:
  pull_request:
    types: [opened, reopened, synchronize, labeled, unlabeled]
  push:
    branches: [${branches}]
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: ${name}-${expression('github.ref')}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90${dir === '.' ? '' : `\n    defaults:\n      run:\n        working-directory: ${scalar(dir)}`}
    steps:
      # A pull request is checked out as a merge commit, whose first parent is the base.
      - uses: actions/checkout@v7
        with:
          fetch-depth: 2${submodules}
      - uses: actions/setup-node@v6
        with:
          node-version: ${process.versions.node.split('.')[0]}
      ${steps.join('\n      ')}${needsRoot ? '\n      # On Ubuntu, only root may create network namespaces.' : ''}
      - name: Test
        env:
          BASE: ${expression("github.event_name == 'pull_request' && 'HEAD^1' || ''")}
          ALLOW: ${expression("contains(github.event.pull_request.labels.*.name, 'allow-regression') || ''")}
        run: >-
          ${needsRoot ? 'sudo -E env "PATH=$PATH" ' : ''}${installedPrefix()} test --out "$RUNNER_TEMP/hearsay"
          \${BASE:+--against "$BASE"} \${ALLOW:+--allow-regression}
      - name: Summary
        if: ${expression('!cancelled()')}
        working-directory: ${expression('runner.temp')}
        run: |
          if [ -d hearsay ]; then sudo chown -R "$USER" hearsay; fi
          if [ -f hearsay/summary.md ]; then cat hearsay/summary.md >> "$GITHUB_STEP_SUMMARY"; fi
      - uses: actions/upload-artifact@v7
        if: ${expression('!cancelled()')}
        with:
          name: ${name}
          path: ${expression('runner.temp')}/hearsay
`;
  return { path: relative('', join(repositoryRoot(), '.github/workflows', `${name}.yml`)), text, gaps };
}
