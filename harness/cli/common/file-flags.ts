/** `--file` for commands other than `test`: hearsay.yaml supplies the flags that the command line leaves out. */

import { existsSync } from 'node:fs';
import { UserError } from '../../../util/errors.ts';
import { loadProtocols } from '../../app/load-custom-protocols.ts';
import { flagOf } from '../../app/options/flag-names.ts';
import { negated, type OptionTable, text, under } from '../../app/options/option-kinds.ts';
import { readValues } from '../../app/options/read-values.ts';
import type { ProtocolSet } from '../../app/protocol-registry.ts';
import { readSection, type Section, type SectionName } from '../../gates/suite/file/read-suite.ts';
import { SUITE_FILE } from '../../gates/suite/suite.ts';
import type { SettingOverride } from '../../plan/plan-request.ts';
import { withBuilds } from '../../revisions/suite/builds.ts';
import type { CliIo } from './io.ts';

const SUBJECT_FLAGS = ['system', 'protocol', 'program', 'validate'];

export const fileOptions = (command: SectionName) =>
  under(`From ${SUITE_FILE}:`, {
    file: text('[path]', `take the subject and the section ${command} from it; flags override it`),
    build: negated("skip the file's build command"),
  });

interface WithFile<Options> {
  readonly options: Options;
  readonly protocols: ProtocolSet;
  /** Undefined without `--file`. */
  readonly section?: Section;
}

/**
 * With `--file`, builds the subject and completes the options. Without it, no file is read. Rejects with a UserError.
 */
export async function withFile<Options extends object>(
  command: SectionName,
  table: OptionTable,
  given: WithFile<Options>,
  io: CliIo,
): Promise<WithFile<Options>> {
  const { file, build, ...flags } = given.options as Readonly<Record<string, unknown>>;
  if (file === undefined) {
    if (build === false) throw new UserError('--no-build needs --file', undefined, 'add --file, or leave it out');
    if (SUBJECT_FLAGS.every((name) => flags[name] === undefined) && existsSync(SUITE_FILE))
      io.stderr.write(
        `note: without --file, ${command} runs the built-in protocols, not the subject of ${SUITE_FILE}\n`,
      );
    return { ...given, options: flags as Options };
  }
  const log = (line: string): void => void io.stderr.write(`${line}\n`);
  const section = readSection(command, file === true ? undefined : String(file));
  // The file's build, settings and expected failures would not apply to another kind of subject.
  const other = SUBJECT_FLAGS.find((name) => flags[name] !== undefined && section.options[name] === undefined);
  if (other !== undefined)
    throw new UserError(`${section.path} has another kind of subject`, flagOf(other), 'leave this flag or --file out');
  for (const note of section.notes) log(`note: ${note}`);
  await withBuilds({ ...section, scenarios: [] }, { build: build !== false, log }, async () => undefined);
  const { protocol } = section.options;
  const { protocols, names } = await loadProtocols([protocol ?? []].flat().map(String), io.environment);
  const values = readValues(table, { ...section.options, protocol: protocol && names });
  const set = mergeSettings(values.set, flags.set);
  const options = {
    ...values,
    ...flags,
    ...(set && { set }),
    ...(section.expect.length > 0 && { expect: section.expect }),
  };
  return {
    options: options as Options,
    protocols: flags.protocol === undefined ? protocols : given.protocols,
    section,
  };
}

function mergeSettings(...lists: readonly unknown[]): SettingOverride[] | undefined {
  const all = lists.flatMap((list) => (list ?? []) as SettingOverride[]);
  return all.length === 0
    ? undefined
    : [...new Map(all.map((each) => [`${each.protocol}.${each.key}`, each])).values()];
}
