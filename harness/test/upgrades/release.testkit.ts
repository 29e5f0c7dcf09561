/** A project with the standard scenario `upgrade`, a released version, and a change in its working tree. */
import { readFileSync, writeFileSync } from 'node:fs';
import { expect } from 'vitest';
import { commit, enterProject, git } from '../../app/subjects/project.testkit.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';
import type { UpgradeResult } from '../../gates/suite/upgrade/result.ts';
import { STANDARD_PATHS } from '../../gates/suite/upgrade/standard-paths.ts';

export type Edit = readonly [file: string, text: string, replacement: string];

export const sourceOf = (path: string): string => readFileSync(new URL(path, import.meta.url), 'utf8');

export function edit(edits: readonly Edit[]): void {
  for (const [file, text, replacement] of edits) {
    expect(readFileSync(file, 'utf8')).toContain(text);
    writeFileSync(file, readFileSync(file, 'utf8').replaceAll(text, replacement));
  }
}

/** Commits the project, with the tag v1. */
export function release(files: Record<string, string>, scenario: object, edits: readonly Edit[] = []): void {
  const suite = JSON.stringify({ scenarios: { upgrade: { upgradePaths: STANDARD_PATHS, ...scenario } } });
  enterProject({ ...files, 'hearsay.yaml': suite, '.gitignore': 'runs\n' });
  edit(edits);
  commit('.');
  git('.', 'tag', 'v1');
}

export async function gate(...flags: string[]) {
  const against = flags.includes('--against') ? [] : ['--against', 'HEAD'];
  const { code, stdout, stderr } = await callCli('test', ...against, '--seed', '1', '--json', ...flags);
  expect(stdout, stderr).toContain('"phases"');
  const { phases, notes }: UpgradeResult = JSON.parse(stdout).scenarios[0].upgrade;
  const statuses = phases.map(({ status }) => status).join(', ');
  return { code, statuses, phases, notes, text: stderr.replace(/\s+/g, ' ') };
}
