/** Writes the files of `hearsay new`. */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { fileError } from '../../app/execution/files.ts';
import { asDiskFull } from '../../model/disk-full.ts';
import { UserError } from '../../model/errors.ts';
import type { CliIo } from '../common/io.ts';

export interface NewFile {
  readonly path: string;
  readonly text: string;
}

export function checkAbsent(paths: readonly string[]): void {
  const existing = paths.find((path) => existsSync(path));
  if (existing !== undefined)
    throw new UserError('the file already exists', existing, 'choose another name, or move the file');
}

/** Writes the files to the working directory. Throws a UserError rather than overwrite a file. */
export function writeNewFiles(files: readonly NewFile[], io: CliIo): void {
  checkAbsent(files.map(({ path }) => path));
  for (const [index, { path, text }] of files.entries()) {
    try {
      writeFileSync(path, text, { flag: 'wx' });
    } catch (error) {
      // Truncated files would block the next attempt.
      if (asDiskFull(error) !== undefined)
        for (const file of files.slice(0, index + 1)) rmSync(file.path, { force: true });
      throw fileError(error, path, `the file ${path}`, 'run this in a writable directory');
    }
  }
  for (const { path } of files) io.stdout.write(`created: ${path}\n`);
}
