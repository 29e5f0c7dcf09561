/**
 * Test support: prepares output for snapshots. Tests assert exit codes, names and numbers, and leave the wording to a
 * snapshot, so that a reworded message needs only `vitest -u` and a review.
 */
import { tmpdir } from 'node:os';
import { resolve } from 'node:path';
import { ROOT } from '../clusters/common/context.testkit.ts';

/**
 * Masks the checkout and temporary directories. A path that an error quotes is masked whole, because long ones are
 * truncated.
 */
export function maskPaths(text: string): string {
  return text
    .replaceAll(resolve(ROOT), '<checkout>')
    .replace(new RegExp(`${tmpdir().replace(/\W/g, '\\$&')}[\\\\/]hearsay-[\\w-]+`, 'g'), '<tmp>')
    .replace(/\(([\w ]+: )?[^()]*<(checkout|tmp)>[^)]*\)/g, '($1<path>)')
    .trimEnd();
}

/** Masks durations and data rates, which change with the machine or with any change to a protocol. Counts stay. */
export const maskMeasurements = (text = ''): string =>
  maskPaths(text).replace(/\b\d[\d.]* (ms|s|[kM]?B\/s|[kM]bit\/s)\b/g, '#');

/** Masks every number, including those in member names. */
export const maskNumbers = (text = ''): string => maskMeasurements(text).replace(/\d+([.,]\d+)*/g, '#');

export const firstLine = (text: string): string => text.trim().split('\n')[0] ?? '';

export const lastLine = (text: string): string => text.trim().split('\n').at(-1) ?? '';

/** Returns the error message in stderr, without the progress lines around it. */
export function errorLine(stderr: string): string {
  const lines = stderr.split('\n').filter((line) => line.startsWith('hearsay: '));
  if (lines.length !== 1) throw new Error(`expected one error line in: ${stderr}`);
  return maskPaths(lines.join());
}

/** Returns the class and message of the error that `action` throws. */
export function thrownBy(action: () => unknown): string {
  try {
    action();
  } catch (error) {
    return maskPaths(String(error));
  }
  throw new Error('expected an error');
}

/** Returns the class and message of the error that `promise` rejects with. */
export function rejectionOf(promise: Promise<unknown>): Promise<string> {
  return promise.then(
    () => Promise.reject(new Error('expected a rejection')),
    (error) => maskPaths(String(error)),
  );
}

/** Returns the text of a page's title and of the explanation below it. */
export function headlineOf(page: string): string[] {
  const parts = page.matchAll(/<h1[^>]*>(.*?)<\/h1>|<p class="why">(.*?)<\/p>/gs);
  return Array.from(parts, ([, title, why]) => maskMeasurements((title ?? why)?.replace(/<[^>]*>/g, '')));
}
