/** The syntax of a redis.conf: quoting, sizes, and directives that have several names. */

const ARGUMENT = /\s*(?=\S)([^\s"']*)(?:"((?:\\.|[^"\\])*)"|'((?:\\'|\\(?!')|[^'\\])*)')?(?=\s|$)/gsy;
const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', b: '\b', a: '\x07' };

const unescaped = (text: string): string =>
  text.replace(/((?:\\x[\da-fA-F]{2})+)|\\(.)/gs, (_, bytes: string | undefined, letter: string) =>
    bytes === undefined ? (ESCAPES[letter] ?? letter) : Buffer.from(bytes.replaceAll('\\x', ''), 'hex').toString(),
  );

/** Splits a text as `sdssplitargs` does. Returns undefined if its quotes are unbalanced. */
export function splitArguments(text: string): string[] | undefined {
  const matches = [...text.matchAll(ARGUMENT)];
  if (matches.map(([match]) => match).join('') !== text.trimEnd()) return undefined;
  return matches.map(([, bare, double = '', single = '']) => bare + unescaped(double) + single.replaceAll("\\'", "'"));
}

const hexEscape = (character: string): string => Buffer.from(character).toString('hex').replace(/../g, '\\x$&');

export const quoteArgument = (text: string): string =>
  /^[^\s"'\p{Cc}]+$/u.test(text) ? text : `"${text.replace(/["\\\p{Cc}]/gu, hexEscape)}"`;

/** Returns the one of a directive's names that Redis 7 and all later versions of Redis and Valkey know. */
export const canonicalName = (name: string): string =>
  name
    .toLowerCase()
    .replace('slave', 'replica')
    .replace(/^primary(?=auth$|user$)/, 'master')
    .replace(/ziplist(?=-size)|(?<=^(hash|zset)-max-)ziplist/, 'listpack')
    .replace('lua-time-limit', 'busy-reply-threshold');

/** Looks up directives by their canonical names. */
export class RedisConf {
  readonly #arguments = new Map<string, string[][]>();

  constructor(lines: readonly string[] = []) {
    for (const line of lines) {
      const [name = '', ...args] = splitArguments(line) ?? [];
      const earlier = this.all(canonicalName(name));
      earlier.push(args);
      this.#arguments.set(canonicalName(name), earlier);
    }
  }

  get names(): string[] {
    return [...this.#arguments.keys()];
  }

  /** Returns the arguments of each line with this directive. */
  all(name: string): string[][] {
    return this.#arguments.get(name) ?? [];
  }

  /** As in Redis, the last of several lines wins. */
  get(name: string): string | undefined {
    return this.all(name).at(-1)?.join(' ');
  }

  keyword(name: string): string | undefined {
    return this.get(name)?.toLowerCase();
  }
}

const UNIT_BYTES: Readonly<Record<string, number>> = { k: 1e3, kb: 2 ** 10, m: 1e6, mb: 2 ** 20, g: 1e9, gb: 2 ** 30 };

/** Parses a size such as `100mb`. */
export function bytesOf(text: string): bigint | undefined {
  const [, count, unit = ''] = /^(\d+)([kmg]?b?)$/.exec(text.toLowerCase()) ?? [];
  return count === undefined ? undefined : BigInt(count) * BigInt(UNIT_BYTES[unit] ?? 1);
}
