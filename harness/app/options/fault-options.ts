/** One option per kind of fault, for the commands that build plans. */

import type { RequestedNemesis } from '../../../nemesis/contract/nemesis.ts';
import { CLI_NEMESES } from '../../../nemesis/registry.ts';
import type { RequestedFault } from '../../plan/plan-request.ts';
import { optionKeyOf } from './flag-names.ts';
import { fault, type OptionTable } from './option-kinds.ts';
import { parseFault } from './parse-fault.ts';

export const PROCESS_FAULTS = 'Process faults (default targets: minority):';

const HEADINGS: Readonly<Record<string, readonly RequestedNemesis['family'][]>> = {
  'Network faults (p: 0.1 or 10%):': ['partition', 'link'],
  [PROCESS_FAULTS]: ['process', 'behaviour'],
  'Clock faults (on a third of the members; with a sign, skew and strobe affect all):': ['clock'],
};

const keyOf = ({ type }: RequestedNemesis): string => optionKeyOf(`--${type}`);

function optionOf(nemesis: RequestedNemesis) {
  const argument = nemesis.flag.replace(/^\S+ ?/, '');
  return fault(argument, (text, flag) => parseFault(nemesis, flag, text), nemesis.summary, ['names']);
}

export const FAULT_OPTIONS: OptionTable = Object.fromEntries(
  Object.entries(HEADINGS).flatMap(([heading, families]) =>
    CLI_NEMESES.filter(({ family }) => families.includes(family)).map((nemesis) => [
      keyOf(nemesis),
      { ...optionOf(nemesis), heading },
    ]),
  ),
);

/** Returns the faults among parsed options, in the registry's order. Throws a UserError if one needs a value. */
export const faultsOf = (options: Readonly<Record<string, unknown>>): RequestedFault[] =>
  CLI_NEMESES.flatMap((nemesis) => {
    const given = options[keyOf(nemesis)] as RequestedFault | true | undefined;
    return given === true ? parseFault(nemesis, `--${nemesis.type}`, true) : (given ?? []);
  });
