/** The layout that all help pages share: purpose and examples, then the flags in groups, then notes. */

import { type Command, Help } from '@commander-js/extra-typings';
import { MAX_COLUMNS } from '../../../reports/summary/result.ts';
import { type Terminal, wrap } from '../../../reports/terminal/layout.ts';
import type { OptionTable } from '../../app/options/option-kinds.ts';
import { addFlags } from './add-flags.ts';

type Example = readonly [command: string, remark?: string];

/** A paragraph, or items that are set in a row and never split. */
type Note = string | readonly string[];

export interface CommandHelp {
  /** The first paragraph of the command's own help. */
  readonly description: string;
  readonly examples?: readonly Example[];
  /** Printed below the flags, by label. */
  readonly notes?: Readonly<Record<string, Note>>;
  /** If set, `-h` shows only these flags, and `--help` shows all. */
  readonly commonFlags?: readonly string[];
}

const PAGE: Terminal = { paint: (_, text) => text, columns: MAX_COLUMNS };
const LABEL_WIDTH = 12;

export const EXIT_HELP = {
  usage: '64 usage error',
  unavailable: '69 cluster unavailable',
  interrupted: '130 interrupted',
} as const;

/** The exit codes of a run, and of every command that does not list its own. */
export const EXIT_CODES = [
  '0 valid',
  '1 invalid',
  '2 unknown',
  '3 SLO missed or regression',
  EXIT_HELP.usage,
  EXIT_HELP.unavailable,
  '70 internal error',
  '74 disk full',
  EXIT_HELP.interrupted,
] as const;

export const FAULT_NOTES = {
  Targets:
    '2, 30%, n1,n3, a role (leader), a region, one, minority, majority, all\nOther faults take them after "at": --loss "10% at n1,n2", --cpu "1% at leader"',
  Units: ['500ms, 30s, 2m', '0.1 or 10%', '10/s, 6/min', '64kbit, 1mbit (bits), 1mbps (bytes)'],
} as const;

export function addCommand<Table extends OptionTable>(
  parent: Command,
  name: string,
  help: CommandHelp,
  options: Table,
) {
  const command = addFlags(parent.command(name).description(introOf(help)), options);
  const { notes, commonFlags } = help;
  const isShort = (): boolean => commonFlags !== undefined && command.args.includes('-h');
  if (commonFlags !== undefined)
    command.helpOption('-h, --help', 'show the common options (-h), or all').configureHelp({
      visibleOptions: () =>
        new Help().visibleOptions(command).filter(({ long = '' }) => !isShort() || commonFlags.includes(long)),
    });
  if (notes === undefined) return command;
  return command.addHelpText('after', () =>
    notesOf({ ...notes, ...(isShort() && { 'All flags': `hearsay ${name} --help` }) }),
  );
}

export function introOf({ description, examples = [] }: Pick<CommandHelp, 'description' | 'examples'>): string {
  const width = Math.max(...examples.map(([command, remark]) => (remark === undefined ? 0 : command.length)));
  const lines = examples.map(([command, remark = '']) => `  hearsay ${command.padEnd(width)}   ${remark}`.trimEnd());
  return [...wrap('', description, PAGE), ...(lines.length > 0 ? ['', 'Examples:', ...lines] : [])].join('\n');
}

export function notesOf(notes: Readonly<Record<string, Note>>): string {
  const lines = Object.entries(notes).flatMap(([label, note]) =>
    wrap(`${label} `.padEnd(LABEL_WIDTH), typeof note === 'string' ? note : rowsOf(note), PAGE, LABEL_WIDTH),
  );
  return `\n${lines.join('\n')}`;
}

function rowsOf(items: readonly string[]): string {
  const rows: string[] = [];
  for (const item of items) {
    const joined = `${rows.at(-1)} · ${item}`;
    if (rows.length > 0 && LABEL_WIDTH + joined.length <= MAX_COLUMNS) rows.splice(-1, 1, joined);
    else rows.push(item);
  }
  return rows.join('\n');
}
