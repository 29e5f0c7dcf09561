/**
 * Every released name of a command, flag or value that another name has replaced. All of them keep working, without a
 * warning.
 */
import { UserError } from '../../model/errors.ts';

export interface FlagAlias {
  readonly alias: string;
  /** The leading name. */
  readonly flag: string;
  readonly commands: readonly string[];
  /** The alias takes no value, and stands for the flag with this one. */
  readonly implies?: string;
  /** The alias is a flag in its own right too, and stands for the other flag only with such a value. */
  readonly ifValue?: RegExp;
}

export const FLAG_ALIASES: readonly FlagAlias[] = [
  { alias: '--nodes', flag: '--members', commands: ['nemesis', 'explore', 'tune'] },
  { alias: '--node', flag: '--program', commands: ['nemesis', 'explore', 'shrink', 'replay'] },
  { alias: '--between', flag: '--rtt', commands: ['nemesis', 'capacity'] },
  { alias: '--formed', flag: '--preformed', commands: ['nemesis'] },
  { alias: '--cut-clients', flag: '--partition-clients', commands: ['nemesis'] },
  { alias: '--anyway', flag: '--allow-unconverged', commands: ['nemesis'] },
  { alias: '--accept-worse', flag: '--allow-regression', commands: ['compare'] },
  { alias: '--change', flag: '--min-change', commands: ['compare'] },
  { alias: '--seeds', flag: '--runs', commands: ['capacity', 'explore'] },
  { alias: '--times', flag: '--runs', commands: ['reproduce', 'replay'] },
  { alias: '--detect', flag: '--max-detection', commands: ['capacity'] },
  { alias: '--budget', flag: '--max-bandwidth', commands: ['capacity'] },
  { alias: '--check', flag: '--validate', commands: ['capacity'] },
  { alias: '--threads', flag: '--parallel', commands: ['explore'] },
  { alias: '--worlds', flag: '--parallel', commands: ['explore', 'benchmark'] },
  { alias: '--settings', flag: '--profile', commands: ['explore'] },
  { alias: '--all', flag: '--keep-going', commands: ['explore'] },
  { alias: '--runs', flag: '--max-runs', commands: ['shrink', 'tune'] },
  { alias: '--timeout', flag: '--for', commands: ['shrink'] },
  { alias: '--for', flag: '--confirm-on', commands: ['shrink'], ifValue: /^[a-z]/ },
  { alias: '--members', flag: '--addresses', commands: ['watch'] },
  { alias: '--systems', flag: '--system', commands: ['benchmark'] },
  { alias: '--scenarios', flag: '--cases', commands: ['benchmark'] },
  { alias: '--against', flag: '--baseline-binary', commands: ['benchmark'] },
  { alias: '--kubernetes', flag: '--cluster', commands: ['clean'], implies: 'kubernetes' },
  { alias: '--run', flag: '--run-id', commands: ['clean'] },
  { alias: '--images', flag: '--remove-images', commands: ['clean'] },
];

export const VALUE_ALIASES = [
  { flag: '--profile', alias: 'default', value: 'production' },
  { flag: '--profile', alias: 'drawn', value: 'random' },
] as const;

export interface CommandAlias {
  readonly alias: string;
  /** The leading command, with the subcommand or flag that the alias implies. */
  readonly command: readonly [string, ...string[]];
  /** The alias takes as its argument what the command takes as this flag. */
  readonly argumentAs?: string;
  /** The alias is a command in its own right too, and stands for the other one only with this flag. */
  readonly ifFlag?: string;
}

export const COMMAND_ALIASES: readonly CommandAlias[] = [
  { alias: 'report', command: ['check', '--write'] },
  { alias: 'new-protocol', command: ['new', 'protocol'] },
  { alias: 'new-system', command: ['new', 'system'] },
  { alias: 'check-system', command: ['doctor'], argumentAs: '--system' },
  { alias: 'compare', command: ['nemesis'], ifFlag: '--baseline' },
];

export const flagAliasesOf = (command: string): readonly FlagAlias[] =>
  FLAG_ALIASES.filter(({ commands }) => commands.includes(command));

/** Returns the leading name of a value of `flag` that is an alias in any case, and any other value as it is. */
export const leadingValue = (flag: string, given: string): string =>
  VALUE_ALIASES.find((entry) => entry.flag === flag && entry.alias === given.toLowerCase())?.value ?? given;

export const bothNamesError = (first: string, second: string, leading: string): UserError =>
  new UserError(`${first} and ${second} are the same option`, undefined, `give ${leading} once`);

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
