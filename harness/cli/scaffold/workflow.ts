/** The GitHub workflow that `init` writes. */

import { existsSync } from 'node:fs';
import { join, relative } from 'node:path';
import { stringify } from 'yaml';
import { shellQuote } from '../../../util/shell-quote.ts';
import { installedPrefix, portablePath } from '../../app/execution/self-command.ts';
import { isAdapter } from '../../app/subjects/builtin-systems.ts';
import type { Subject } from '../../app/subjects/subject.ts';
import { DEFAULT_LIMIT_MS } from '../../gates/suite/proposal/fit.ts';
import type { Options } from '../../gates/suite/proposal/standard-scenarios.ts';
import { DISPOSABLE_VARIABLE } from '../../revisions/containers/refusal.ts';
import { SUDO_WITH_VARIABLES } from '../common/sudo.ts';
import { commandNeeds } from './command-needs.ts';
import { packageManager } from './package-manager.ts';
import { defaultBranch, goVersionIn, ignoredProblem, installProblem, repositoryRoot, usesLfs } from './project.ts';
import { toolSteps } from './tool-steps.ts';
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

/** Returns the steps that install the project and the subject, and those of them that install hearsay. */
async function setUpSteps({ only }: Subject, options: Options, build: string | undefined, cluster: string) {
  const { binary, image } = options;
  const steps: string[] = [];
  const problem = await installProblem();
  const gaps = problem === undefined ? [] : [`hearsay: ${problem}`];
  const run = (command: string): number => steps.push(`- run: ${scalar(command)}`);
  const adapter = isAdapter(only) && cluster !== 'sim' && (binary ?? image) === undefined ? only : undefined;
  const aptPackage = /^apt-get install ([\w.+ -]+)$/.exec(adapter?.install ?? '')?.[1];
  const program = adapter === undefined || aptPackage !== undefined ? '' : portablePath(adapter.program);
  const needs = commandNeeds([build, program && shellQuote(program), options.program].join('\n'));
  const goModule = needs.directories.find((dir) => existsSync(join(dir, 'go.mod')));
  if (goModule !== undefined) {
    // The version in go.mod is only the oldest that the module allows.
    const version = await goVersionIn(goModule);
    const file = scalar(fromRoot(join(goModule, 'go.mod')));
    const choice = version === undefined ? `go-version-file: ${file}` : `go-version: ${version}`;
    steps.push('- uses: actions/setup-go@v7', '  with:', `    ${choice}`, `    cache-dependency-path: ${file}`);
  }
  const { lock, directory, setUp, install, program: manager } = await packageManager();
  const tools = await toolSteps(needs, manager);
  steps.push(...tools.steps);
  gaps.push(...tools.gaps);
  const start = steps.length;
  if (setUp !== undefined) run(setUp);
  run(install);
  const ignored = await ignoredProblem(join(directory, lock));
  if (ignored !== undefined) gaps.push(`${lock}: ${ignored}`);
  const installDir = fromRoot(directory);
  if (installDir !== fromRoot('.')) steps.push(`  working-directory: ${scalar(installDir)}`);
  const installSteps = steps.slice(start);

  // The image of hearsay's containers is made of the runner's tools.
  const packages =
    cluster === 'netns' || cluster === 'docker' ? ['iproute2', 'nftables', 'iptables', 'libfaketime'] : [];
  if (aptPackage !== undefined) packages.push(aptPackage);
  if (build === undefined && program.startsWith('.'))
    gaps.push(`${program}: commit it, or add build: COMMAND to hearsay.yaml`);
  if (packages.length > 0) run(`sudo apt-get update && sudo apt-get install -y ${packages.join(' ')}`);
  if (build === undefined && image !== undefined) {
    if (HAS_REGISTRY.test(image)) run(`docker pull ${shellQuote(image)}`);
    else
      gaps.push(`the image ${image}: add build: COMMAND to hearsay.yaml, or a step that pulls it from your registry`);
  } else if (build === undefined && binary !== undefined) gaps.push(`${binary}: add build: COMMAND to hearsay.yaml`);
  if (cluster === 'kubernetes') gaps.push('a Kubernetes cluster: add a step that configures kubectl');
  return { steps, installSteps, gaps };
}

/** For what the time limit leaves out: the installation, and both builds. */
const SET_UP_MINUTES = 50;

export async function workflowFor(
  subject: Subject,
  options: Options,
  build: string | undefined,
  limitMs = DEFAULT_LIMIT_MS,
): Promise<Workflow> {
  const cluster =
    options.cluster === undefined || options.cluster === 'auto' ? subject.defaults.cluster : options.cluster;
  const { steps, installSteps, gaps } = await setUpSteps(subject, options, build, cluster);
  const dir = fromRoot('.');
  // Each project of a repository has its own workflow.
  const name = dir === '.' ? 'hearsay' : `hearsay-${dir.replace(/\W+/g, '-')}`;
  const branch = await defaultBranch();
  // A filter is a pattern, and within a list it needs quotes.
  const branches = branch === undefined ? 'main, master' : JSON.stringify(branch.replace(/[+!]/g, '\\$&'));
  const lfs = (await usesLfs()) ? '\n          lfs: true' : '';
  // Git LFS reads its pointers before the checkout, so they must have been fetched.
  const blobs = lfs || '\n          filter: blob:none';
  const submodules = existsSync(join(repositoryRoot(), '.gitmodules')) ? '\n          submodules: recursive' : '';
  const hearsay = `${installedPrefix()} test`;
  const flags = `--out "$RUNNER_TEMP/hearsay" \${BASE:+--against "$BASE"} \${ALLOW:+--allow-regression}`;
  const asRoot = `# On Ubuntu, only root may create network namespaces. The pipe gives it this job's variables.
          trap 'sudo chown -fR "$USER" "$RUNNER_TEMP/hearsay" || true' EXIT
          # shellcheck disable=SC2016
          export -p | ${SUDO_WITH_VARIABLES.map(shellQuote).join(' ')} \\
            `;
  const setUpNode = `- uses: actions/setup-node@v7
        with:
          node-version: ${Number.parseInt(process.versions.node, 10)}`;
  // Only a job's defaults may have an expression, which `scalar` can write.
  const runner = (minutes: number): string => `runs-on: ubuntu-24.04
    timeout-minutes: ${minutes}${dir === '.' ? '' : `\n    defaults:\n      run:\n        working-directory: ${scalar(dir)}`}`;
  const planned = (output: string): string => expression(`needs.plan.outputs.${output}`);
  const checkOut = `- uses: actions/checkout@v7
        with:
          ref: ${planned('commit')}${submodules}${lfs}`;
  const variables = `BASE: ${planned('base')}
          ALLOW: ${planned('allow')}`;
  const text = `# Runs each scenario of hearsay.yaml in a job of its own. Make the last job, ${name}, the required check.
# A pull request is also compared with its base, and the label allow-regression accepts a regression.
# A tag with a number is compared with the previous release. To accept a regression, run the workflow on it by hand.
name: ${name}
on:
  pull_request:
    types: [opened, reopened, synchronize, labeled, unlabeled]
  merge_group:
  push:
    branches: [${branches}]
    tags: ["**[0-9]*"]
  workflow_dispatch:
    inputs:
      allow-regression:
        description: For a tag, accept regressions since the previous release
        type: boolean
permissions:
  contents: read
concurrency:
  group: ${name}-${expression('github.ref')}
  # After any other label, a new run waits for the current one. It cannot be skipped, since that would pass the check.
  cancel-in-progress: ${expression("!github.event.label || github.event.label.name == 'allow-regression'")}

jobs:
  plan:
    ${runner(15)}
    permissions:
      contents: read
      pull-requests: read
    outputs:
      ${['scenarios', 'commit', 'base', 'allow'].map((key) => `${key}: ${expression(`steps.plan.outputs.${key}`)}`).join('\n      ')}
      attempt: ${expression('github.run_attempt')}
    steps:
      # The other jobs test the commit that is checked out here.
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0${blobs}${submodules}
      ${[setUpNode, ...installSteps].join('\n      ')}
      - name: List the scenarios, and find the base
        id: plan
        env:
          BASE: ${expression('github.event.merge_group.base_sha')}
          ALLOW: ${expression("contains(github.event.pull_request.labels.*.name, 'allow-regression') || inputs['allow-regression'] || ''")}
          GH_TOKEN: ${expression('github.token')}
        run: |
          if [ -n "$GITHUB_BASE_REF" ]; then
            BASE=$(git merge-base HEAD "refs/remotes/origin/$GITHUB_BASE_REF")
          elif [[ -n $BASE && $GITHUB_REF =~ /pr-([0-9]+)-[0-9a-f]+$ ]]; then
            # A merge queue's event has no labels, but its branch is named after the pull request.
            ALLOW=$(gh api "repos/$GITHUB_REPOSITORY/pulls/\${BASH_REMATCH[1]}" \\
              --jq '.labels[].name | select(ascii_downcase == "allow-regression")')
          elif [[ $GITHUB_REF == refs/tags/* ]]; then
            BASE=$(${hearsay} --previous-release "$GITHUB_REF")
          fi
          scenarios=$(${hearsay} --list --json)
          printf '%s\\n' "scenarios=$scenarios" "commit=$(git rev-parse HEAD)" "base=$BASE" "allow=\${BASE:+$ALLOW}" >> "$GITHUB_OUTPUT"

  scenario:
    needs: plan
    ${runner(Math.ceil(limitMs / 60_000) + SET_UP_MINUTES)}
    strategy:
      fail-fast: false
      matrix:
        scenario: ${expression('fromJSON(needs.plan.outputs.scenarios)')}
    steps:
      ${checkOut}
          # The base needs the history, and an intended break in upgradePolicy can name any tag or commit.
          fetch-depth: ${expression("needs.plan.outputs.base && '0' || '1'")}
      ${[setUpNode, ...steps].join('\n      ')}
      - name: Test
        env:
          SCENARIO: ${expression('matrix.scenario')}
          # Lets the base's build run any container. A self-hosted runner may have data to lose.
          ${DISPOSABLE_VARIABLE}: ${expression("runner.environment == 'github-hosted' && '1' || ''")}
          ${variables}
        run: |
          ${cluster === 'netns' ? asRoot : ''}${hearsay} "$SCENARIO" ${flags}
      - uses: actions/upload-artifact@v7
        if: ${expression('!cancelled()')}
        with:
          name: scenario.${planned('attempt')}.${expression('matrix.scenario')}.${expression('github.run_attempt')}
          path: ${expression('runner.temp')}/hearsay
          if-no-files-found: error
          retention-days: 7

  ${name}:
    needs: [plan, scenario]
    # GitHub counts a required check that was skipped as passed.
    if: always()
    ${runner(15)}
    steps:
      ${[checkOut, setUpNode, ...installSteps].join('\n      ')}
      - uses: actions/download-artifact@v8
        with:
          pattern: scenario.${planned('attempt')}.*
          path: ${expression('runner.temp')}/scenarios
      - name: Combine the results
        id: combine
        if: always()
        env:
          JOBS: ${expression('needs.scenario.result')}
          ${variables}
        run: |
          mkdir -p "$RUNNER_TEMP/scenarios"
          # Only the last attempt of each scenario counts.
          shopt -s nullglob
          for last in "$RUNNER_TEMP"/scenarios/scenario.*.*.*; do
            for ((n = 1; n < \${last##*.}; n++)); do
              [ ! -e "\${last%.*}.$n" ] || mv "\${last%.*}.$n" "$RUNNER_TEMP"
            done
          done
          code=0
          ${hearsay} --combine "$RUNNER_TEMP/scenarios" ${flags} || code=$?
          # A job that was run again and did not finish leaves the results of its earlier attempt.
          if [ "$code" = 0 ] && [ "$JOBS" != success ]; then
            echo stale=true >> "$GITHUB_OUTPUT"
            echo "unknown: a scenario's job did not succeed ($JOBS); run it again" | tee -a "$GITHUB_STEP_SUMMARY"
            exit 2
          fi
          cat "$RUNNER_TEMP/hearsay/summary.md" >> "$GITHUB_STEP_SUMMARY"
          exit "$code"
      - uses: actions/upload-artifact@v7
        if: ${expression('!cancelled() && !steps.combine.outputs.stale')}
        with:
          name: ${name}
          path: ${expression('runner.temp')}/hearsay
          overwrite: true
`;
  return { path: relative('', join(repositoryRoot(), '.github/workflows', `${name}.yml`)), text, gaps };
}
