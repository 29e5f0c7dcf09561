/**
 * CI runners execute commands that they find in a job's output: GitHub's `::name::` at the start of a trimmed line, and
 * `##[name]` and Azure's `##vso[name]` anywhere in a line. Output quotes users and members, so the last character of
 * each such prefix is written as a JSON escape. In JSON a prefix can only be inside a string, whose value therefore
 * stays the same.
 */

/** .NET's string comparison skips these, so they neither hide a prefix nor could defuse one. */
const IGNORED = String.raw`\0-\x08\x0e-\x1f\x7f-\x9f\p{Cf}\p{M}\p{Default_Ignorable_Code_Point}`;
const IGNORED_CHARACTER = new RegExp(`[${IGNORED}]`, 'gu');

/** Looks behind only from a candidate, which keeps the time linear. */
const PREFIX_END = new RegExp(
  String.raw`:(?<=^[\s${IGNORED}]*:[${IGNORED}]*:)|\[(?<=#[${IGNORED}]*#[a-z${IGNORED}]*\[)`,
  'gimu',
);
const UNFINISHED_PREFIX = /(:|##[a-z]*|#)$/i;
const MAX_PREFIX_LENGTH = 32;

const escapePrefixes = (text: string): string =>
  text.replace(PREFIX_END, (last) => (last === ':' ? '\\u003a' : '\\u005b'));

/** Returns a filter for the successive writes to one stream. It holds nothing back. */
export function createCiCommandEscaper(): (text: string) => string {
  let unfinished = '';
  return (text) => {
    // A write may continue the previous one, or begin a line because another stream shares the log.
    const joined = escapePrefixes(unfinished + escapePrefixes(text));
    const escaped = joined.slice(unfinished.length);
    unfinished = UNFINISHED_PREFIX.exec(joined.replace(IGNORED_CHARACTER, '').slice(-MAX_PREFIX_LENGTH))?.[0] ?? '';
    return escaped;
  };
}
