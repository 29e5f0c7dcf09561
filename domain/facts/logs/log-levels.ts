/** Turns the names that logging libraries give to levels into ours, and infers a level for a line that states none. */
import type { LineLevel } from './log-line.ts';

/** In lower case. The numbers are those of pino and bunyan. */
const NAMES = {
  panic: 'panic pani pnc dpanic fatal fata ftl crit critical emerg emergency alert f 60',
  error: 'error err erro eror severe e 50',
  warning: 'warning warn wrn w 40',
  info: 'info inf information notice note log debug dbg debu trace trac trc verbose fine i d 10 20 30',
};
const LEVELS = new Map(
  Object.entries(NAMES).flatMap(([level, names]) => names.split(' ').map((name) => [name, level as LineLevel])),
);

/** The names that can be recognised in free text. A letter or a number could be anything. */
export const LEVEL_WORDS: readonly string[] = [...LEVELS.keys()].filter((name) => name.length > 2);

/** Ignores the case, and the offset with which Go's slog writes a custom level, as in `ERROR+4`. */
export const levelNamed = (name = ''): LineLevel | undefined => LEVELS.get(name.toLowerCase().replace(/[+-]\d+$/, ''));

const WARNING = /^warning\b|warning: /i;

/** "failed" and "failure" alone are no sign: a membership service says "n2 failed" when all is well. */
const SIGNS_OF_ERROR = [
  /\b(?:failed|unable) to\b|\bfailed:/i,
  // `error: refused` and `Error [ERR_X]: refused`, but not `error: nil`.
  /(?:error|exception|\bpanic)(?: \[\w+\])?: (?!<?nil|null|none|0\b|false)/i,
  /\b(?:uncaught|unhandled) /i,
  // These words count only where the message begins.
  /(?:^[^a-z]*|[:\]] )(?:error|cannot|can't|could not|couldn't) /i,
  // The first line of an exception, such as `java.io.IOException`.
  /^[\w.$]*[A-Z]\w*(?:Error|Exception)(?::|$)/,
  /\b(?:Exception (?:in|while)|Failed \w+ing|I\/O error)\b/,
  /\bAssertion .{1,200} failed/,
  /^== CRITICAL/,
];

export function inferLevel(text: string): LineLevel | undefined {
  if (WARNING.test(text)) return 'warning';
  return SIGNS_OF_ERROR.some((sign) => sign.test(text)) ? 'error' : undefined;
}
