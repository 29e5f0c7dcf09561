/** Writes the files of `hearsay new` and `hearsay init`. */
import { existsSync, writeFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { asDiskFull } from '../../../domain/model/disk-full.ts';
import { UserError } from '../../../util/errors.ts';
import { fileError } from '../../app/execution/files.ts';
import { makeDirectories, removeEmptyDirectories, removeFile } from '../../host/directories.ts';
import type { CliIo } from '../common/io.ts';

export interface NewFile<Text = string> {
  readonly path: string;
  readonly text: Text;
}

export function checkAbsent(paths: readonly string[]): void {
  const existing = paths.find((path) => existsSync(path));
  if (existing !== undefined)
    throw new UserError('the file already exists', existing, 'choose another name, or move the file');
}

/** Writes all files or none. Throws a UserError rather than overwrite a file. */
export function writeNewFiles(files: readonly NewFile<string | Buffer>[], io: CliIo): void {
  checkAbsent(files.map(({ path }) => path));
  const directories: string[][] = [];
  for (const [index, { path, text }] of files.entries()) {
    try {
      directories.unshift(makeDirectories(dirname(resolve(path))));
      writeFileSync(path, text, { flag: 'wx' });
    } catch (error) {
      // Some of the files, or a truncated one, would block the next attempt.
      const written = asDiskFull(error) === undefined ? index : index + 1;
      for (const file of files.slice(0, written)) removeFile(file.path);
      for (const created of directories) removeEmptyDirectories(created);
      throw fileError(error, path, `the file ${path}`, 'run this in a writable directory');
    }
  }
  for (const { path } of files) io.stdout.write(`created: ${path}\n`);
}
