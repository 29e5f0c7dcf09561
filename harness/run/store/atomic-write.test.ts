import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { userErrorMessage } from '../../../util/user-error.testkit.ts';
import { writeAllAtomically } from './store.ts';

const directory = mkdtempSync(join(tmpdir(), 'hearsay-together-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

test.runIf(existsSync('/dev/full'))('replaces no file if the disk is full when the last one is written', () => {
  writeAllAtomically(directory, { report: 'old' });
  symlinkSync('/dev/full', join(directory, `verdict.${process.pid}.tmp`));
  const message = userErrorMessage(
    () => writeAllAtomically(directory, { report: 'new', verdict: 'new' }),
    join(directory, 'verdict'),
    'ENOSPC',
  );
  expect(message.replaceAll(directory, 'DIRECTORY')).toMatchInlineSnapshot(
    `"cannot write DIRECTORY/verdict: the disk is full (ENOSPC); free some space, or use another disk: --out for results, TMPDIR for temporary files"`,
  );
  expect(readdirSync(directory)).toEqual(['report']);
  expect(readFileSync(join(directory, 'report'), 'utf8')).toBe('old');
});
