/** How the name of an option is spelled as a flag and as a key, and what a user may mean by an unknown one. */

/** Turns `--clock-skew` into `clockSkew`, its name among parsed options and in the library. */
export const optionKeyOf = (flag: string): string =>
  flag.slice(2).replace(/-([a-z])/g, (_, letter: string) => letter.toUpperCase());

/** The inverse of `optionKeyOf`. */
export const flagOf = (key: string): string => `--${key.replace(/[A-Z]/g, '-$&').toLowerCase()}`;

/** Groups of near-synonymous flags. An unknown flag gets a suggestion from its group. */
const FLAG_SYNONYMS = [
  ['--nodes', '--members', '--size'],
  ['--runs', '--seeds', '--times', '--repeat'],
  ['--program', '--node'],
  ['--parallel', '--threads', '--jobs'],
  ['--time', '--duration'],
  ['--kill', '--crash'],
  ['--delay', '--latency'],
  ['--protocol', '--protocols'],
  ['--out', '--output'],
  ['--clock-skew', '--skew'],
];

export const synonymsOf = (flag: string): readonly string[] =>
  FLAG_SYNONYMS.find((names) => names.includes(flag)) ?? [];
