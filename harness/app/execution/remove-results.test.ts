import { existsSync, readdirSync, symlinkSync } from 'node:fs';
import { expect, test } from 'vitest';
import { enterProject } from '../subjects/project.testkit.ts';
import { createOutputDirectory } from './files.ts';
import { removeResults } from './remove-results.ts';

const RUN = ['plan.json', 'history.jsonl', 'verdict.json.12.tmp', 'finished.txt', 'members/n1.log', 'state/n1/data'];
const filesOf = (names: readonly string[]) => Object.fromEntries(names.map((name) => [`run/${name}`, '']));

test('removes a run with its directory', () => {
  enterProject(filesOf(RUN));
  expect([removeResults('run'), existsSync('run')]).toEqual([[], false]);
});

test('leaves what the user has added, also if the next run in that directory is discarded', () => {
  enterProject(filesOf([...RUN, 'notes.txt', 'analysis/plot.py']));
  createOutputDirectory('run', '', removeResults('run')).discard();
  expect(readdirSync('run', { recursive: true }).sort()).toEqual(['analysis', 'analysis/plot.py', 'notes.txt']);
});

test('removes no directory where there is no plan, and nothing through a link', () => {
  enterProject({ 'other/state/data': '', ...filesOf(RUN) });
  symlinkSync('run', 'link');
  expect(() => createOutputDirectory('other', '', removeResults('other'))).toThrow('not empty');
  removeResults('link');
  expect(['other/state/data', 'run/state/n1/data', 'link'].map((path) => existsSync(path))).toEqual([
    true,
    true,
    false,
  ]);
});
