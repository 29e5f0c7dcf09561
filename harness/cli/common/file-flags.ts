/** `--file` for commands other than `test`: hearsay.yaml supplies the flags that the command line leaves out. */
import { existsSync } from 'node:fs';
import type { Command, CommandUnknownOpts, Option } from '@commander-js/extra-typings';
import { loadProtocols } from '../../app/load-custom-protocols.ts';
import { flagOf } from '../../app/options/flag-names.ts';
import type { ProtocolSet } from '../../app/protocol-registry.ts';
import { withBuilds } from '../../gates/suite/builds.ts';
import { readSection, type Section, type SectionName } from '../../gates/suite/file/read-suite.ts';
import { SUITE_FILE } from '../../gates/suite/suite.ts';
import { UserError } from '../../model/errors.ts';
import type { SettingOverride } from '../../plan/plan-request.ts';
import { textFlag } from './flags.ts';
import type { CliIo } from './io.ts';

const SUBJECT_FLAGS = ['system', 'protocol', 'program', 'validate'];

export function addFileFlags(command: Command): void {
  command
    .optionsGroup(`From ${SUITE_FILE}:`)
    .option(
      '--file [path]',
      `take the subject and the section ${command.name()} from it; flags override it`,
      textFlag('--file'),
    )
    .option('--no-build', "skip the file's build command");
}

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
  command: CommandUnknownOpts,
  given: WithFile<Options>,
  io: CliIo,
): Promise<WithFile<Options>> {
  const { file, build, ...flags } = given.options as Readonly<Record<string, unknown>>;
  if (file === undefined) {
    if (build === false) throw new UserError('--no-build needs --file', undefined, 'add --file, or leave it out');
    if (SUBJECT_FLAGS.every((name) => flags[name] === undefined) && existsSync(SUITE_FILE))
      io.stderr.write(
        `note: without --file, ${command.name()} runs the built-in protocols, not the subject of ${SUITE_FILE}\n`,
      );
    return { ...given, options: flags as Options };
  }
  const log = (line: string): void => void io.stderr.write(`${line}\n`);
  const section = readSection(command.name() as SectionName, file === true ? undefined : String(file));
  // The file's build, settings and expected failures would not apply to another kind of subject.
  const other = SUBJECT_FLAGS.find((name) => flags[name] !== undefined && section.options[name] === undefined);
  if (other !== undefined)
    throw new UserError(`${section.path} has another kind of subject`, flagOf(other), 'leave this flag or --file out');
  for (const note of section.notes) log(`note: ${note}`);
  await withBuilds({ ...section, scenarios: [] }, { build: build !== false, log }, async () => undefined);
  const { protocol } = section.options;
  const { protocols, names } = await loadProtocols([protocol ?? []].flat().map(String), io.environment);
  const values: Section['options'] = { ...section.options, protocol: protocol && names };
  const options = { ...flags };
  if (section.expect.length > 0) options.expect = section.expect;
  for (const option of command.options) {
    const name = option.attributeName();
    if (values[name] === undefined) continue;
    const parsed = parseAs(option, values[name]);
    options[name] = name === 'set' ? mergeSettings(parsed, flags.set) : (flags[name] ?? parsed);
  }
  return {
    options: options as Options,
    protocols: flags.protocol === undefined ? protocols : given.protocols,
    section,
  };
}

function parseAs(option: Option, value: unknown): unknown {
  if (option.isBoolean()) return value;
  return argumentsOf(option, value).reduce<unknown>((earlier, text) => option.parseArg?.(text, earlier), undefined);
}

/** Returns one argument for each time that the flag would be given. */
function argumentsOf({ long = '' }: Option, value: unknown): readonly string[] {
  if (long === '--set') return Object.entries(value as object).map((setting) => setting.join('='));
  // The space keeps `[2, 500]` from looking like a number with a thousands separator.
  return ['--upgrade-to', '--docker-host', '--uplink'].includes(long)
    ? [value].flat().map(String)
    : [[value].flat().join(', ')];
}

function mergeSettings(...lists: readonly unknown[]): SettingOverride[] | undefined {
  const all = lists.flatMap((list) => (list ?? []) as SettingOverride[]);
  return all.length === 0
    ? undefined
    : [...new Map(all.map((each) => [`${each.protocol}.${each.key}`, each])).values()];
}
