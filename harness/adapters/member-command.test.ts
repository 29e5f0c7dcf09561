import { expect, it } from 'vitest';
import type { AnySystem, Member } from '../../domain/model/system.ts';
import { thrownBy } from '../cli/wording.testkit.ts';
import { directoriesOf } from '../clusters/common/backend.ts';
import { commandOf } from './member-command.ts';

const MEMBER = { name: 'n1', address: '198.18.0.1', others: [] } as unknown as Member;
const buildWith = (command: () => unknown) => () =>
  commandOf({ name: 'mine', command } as unknown as AnySystem, MEMBER);

it('accepts a valid command with files in subdirectories', () => {
  const valid = {
    args: ['-p', 80],
    files: { 'data/a/id': '1', './conf': Buffer.from('') },
    copies: { 'data/b': '/etc/hosts' },
  };
  expect(buildWith(() => valid)()).toBe(valid);
  expect(directoriesOf({ files: { 'data/a/id': '', './conf': '' }, copies: valid.copies })).toEqual(['data', 'data/a']);
  expect(directoriesOf({})).toEqual([]);
});

it.each([
  ['an error', () => JSON.parse('{'), /JSON.*member-command\.test\.ts\D+\d+/],
  ['a promise', async () => ({ args: [] }), 'synchronous'],
  ['no result', () => undefined, 'args'],
  ['nested arguments', () => ({ args: ['-v', ['-w']] }), '["-v",["-w"]]'],
  ['an object as a file', () => ({ args: [], files: { 'a.json': { port: 1 } } }), 'a.json'],
  ['a file outside the folder', () => ({ args: [], files: { 'a/../../b': '' } }), 'a/../../b'],
  ['a copy of a missing file', () => ({ args: [], copies: { a: '/no/such/file' } }), '/no/such/file'],
  ['a copy outside the folder', () => ({ args: [], copies: { '/etc/b': '/etc/hosts' } }), '/etc/b'],
])('explains what is wrong with %s', (_, command, message) => {
  expect(buildWith(command)).toThrow(message);
  // The text of a JSON error differs between Node versions.
  if (typeof message === 'string') expect(thrownBy(buildWith(command))).toMatchSnapshot();
});
