/** Detects the language of a program that hearsay builds from source. */
import { existsSync } from 'node:fs';
import { go } from './build-go.ts';
import { rust } from './build-rust.ts';
import type { Language } from './language.ts';

/** Returns undefined if `program` is a command, not source code. */
export function languageOf(program: string): Language | undefined {
  return existsSync(program) ? [go, rust].find((language) => language.isProgram(program)) : undefined;
}
