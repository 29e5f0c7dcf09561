import { join } from 'node:path';
import { expect, test } from 'vitest';
import { HEARSAY_VERSION } from '../../domain/model/version.ts';
import { enterProject } from '../app/subjects/project.testkit.ts';
import { fixtureText } from '../test/compat/fixtures.testkit.ts';
import { filesOfNewDirectory, finishedRunsIn, readOnlyDirectoryAt, runDirectoryOf } from './directory.ts';
import type { RunSpec } from './run-spec.ts';

test.each<RunSpec>([
  { members: 3, kind: 'crash' },
  { members: 12, preloadKeys: 100, kind: 'catch-up' },
  { members: 6, ratePerSecond: 0.5, messageBytes: 1000, kind: 'steady', endsIdle: true, awaitsTimers: true },
  { members: 6, ratePerSecond: 200, kind: 'confirmation', isInTurns: true, isRepeat: true },
])('the path of a finished run gives %j', (spec) => {
  const directory = runDirectoryOf('out', spec, 2);
  enterProject({ [join(directory, 'finished.txt')]: '', [join(runDirectoryOf('out', spec, 3), 'plan.json')]: '' });
  expect(finishedRunsIn('out')).toEqual([{ spec, run: 2, directory }]);
});

test.each([
  [HEARSAY_VERSION, {}, false],
  ['0.0.1', {}, true],
  [HEARSAY_VERSION, { 'capacity-version.txt': '3' }, true],
])('a directory of hearsay %s with %j is only read: %s', (hearsay, files, isReadOnly) => {
  const history = fixtureText('648f2bc/capacity/3-members/run-1/history.jsonl').replace('"0.5.0"', `"${hearsay}"`);
  const run = { '3-members/run-1/history.jsonl': history, '3-members/run-1/finished.txt': '' };
  enterProject({ ...filesOfNewDirectory('x'), ...files, ...run });
  expect(readOnlyDirectoryAt('.') !== undefined).toBe(isReadOnly);
});

test.each([
  ['3', 'finished no run'],
  ['99', 'unsupported version'],
])('a directory of version %s without runs is refused', (version, problem) => {
  enterProject({ 'capacity-version.txt': version });
  expect(() => readOnlyDirectoryAt('.')).toThrow(problem);
});
