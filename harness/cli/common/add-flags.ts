/** Turns a table of options into the flags of a command. Invalid input throws a UserError. */

import { type Command, Option } from '@commander-js/extra-typings';
import { UserError } from '../../../util/errors.ts';
import { flagOf } from '../../app/options/flag-names.ts';
import { helpOf, type OptionSpec, type OptionTable, type Values } from '../../app/options/option-kinds.ts';

export function addFlags<Table extends OptionTable>(command: Command, table: Table) {
  for (const [name, spec] of Object.entries(table)) {
    const flag = flagOf(name);
    const usage = spec.kind === 'negated' ? flag.replace('--', '--no-') : `${flag} ${spec.argument}`.trim();
    const option = new Option(usage, helpOf(spec)).makeOptionMandatory(spec.isRequired === true);
    if (spec.heading !== undefined) option.helpGroup(spec.heading);
    if (spec.type !== 'boolean') option.argParser((text, earlier) => parseFlag(flag, spec, text, earlier));
    command.addOption(option);
  }
  return command as unknown as Command<[], Values<Table>>;
}

function parseFlag(flag: string, { kind, parse }: OptionSpec, text: string, earlier: unknown): unknown {
  // Commander would silently keep the last value.
  if (kind !== 'repeated' && earlier !== undefined) throw new UserError(`${flag} is given twice`, text, 'give it once');
  if (kind === 'text' && text.trim() === '')
    throw new UserError(`${flag} is empty`, undefined, 'give a value, or leave the flag out');
  return parse(text, flag, earlier);
}
