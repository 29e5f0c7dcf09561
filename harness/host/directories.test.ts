import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { InvariantError, UserError } from '../../util/errors.ts';
import { enterProject } from '../app/subjects/project.testkit.ts';
import { RunStore } from '../run/store/store.ts';
import {
  createDirectory,
  makeDirectories,
  removalCommand,
  removeDirectory,
  removeEmptyDirectories,
} from './directories.ts';

describe('makeDirectories', () => {
  let root = '';
  beforeAll(() => {
    root = mkdtempSync(join(tmpdir(), 'hearsay-folders-'));
  });
  afterAll(() => rmSync(root, { recursive: true, force: true }));

  it('creates missing directories and returns them, outermost first', () => {
    expect(makeDirectories(join(root, 'a', 'b', 'c'))).toEqual([
      join(root, 'a'),
      join(root, 'a', 'b'),
      join(root, 'a', 'b', 'c'),
    ]);
    expect(existsSync(join(root, 'a', 'b', 'c'))).toBe(true);
    expect(makeDirectories(join(root, 'a', 'b', 'd'))).toEqual([join(root, 'a', 'b', 'd')]);
    expect(makeDirectories(join(root, 'a', 'b'))).toEqual([]);
    mkdirSync(join(root, 'target'));
    symlinkSync(join(root, 'target'), join(root, 'link'));
    expect(makeDirectories(join(root, 'link', 'x'))).toEqual([join(root, 'link', 'x')]);
  });

  it('removes only empty directories', () => {
    const made = makeDirectories(join(root, 'shared', 'own'));
    mkdirSync(join(root, 'shared', 'of-another-run'));
    removeEmptyDirectories(made);
    expect(readdirSync(join(root, 'shared'))).toEqual(['of-another-run']);
  });

  it('throws and changes nothing if a directory cannot be created', () => {
    writeFileSync(join(root, 'file'), '');
    symlinkSync(join(root, 'nowhere'), join(root, 'dangling'));
    const before = readdirSync(root).sort();
    for (const path of [
      join(root, 'file', 'x'),
      join(root, 'dangling', 'x'),
      join(root, 'new', 'x'.repeat(300)),
      '/proc/hearsay/x',
      '/proc/self/fd/hearsay/x',
      '/dev/null/x',
    ]) {
      expect(() => makeDirectories(path), path).toThrow();
      expect(() => new RunStore(path, {} as never), path).toThrow(UserError);
    }
    expect(readdirSync(root).sort()).toEqual(before);
  });
});

describe('removeDirectory', () => {
  let root = '';
  beforeEach(() => {
    root = enterProject({ 'theirs/file': '' });
  });

  it("refuses a directory that it has not created, also through a link or a path in one of hearsay's", () => {
    createDirectory('ours');
    createDirectory('theirs');
    symlinkSync(root, 'ours/link');
    for (const path of ['theirs', 'ours/link/theirs', 'ours/../theirs', '.'])
      expect(() => removeDirectory(path), path).toThrow(InvariantError);
    expect(() => removalCommand('theirs', 'file')).toThrow(InvariantError);
    removeDirectory('ours');
    expect(readdirSync('.', { recursive: true })).toEqual(['theirs', 'theirs/file']);
  });

  it('refuses a directory that has taken the place of its own, and the parents that it created on the way', () => {
    createDirectory('parent/ours');
    renameSync('parent/ours', 'moved');
    renameSync('theirs', 'parent/ours');
    for (const path of ['parent/ours', 'parent']) expect(() => removeDirectory(path)).toThrow(InvariantError);
    expect(existsSync('parent/ours/file')).toBe(true);
  });
});
