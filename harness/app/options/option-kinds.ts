/**
 * The declaration of an option, and one constructor for each kind of value. A command's flags, its keys in hearsay.yaml,
 * its options in the library and the types of its parsed values all follow from its table of these.
 */

import { unknownName } from '../../../util/errors.ts';
import { parseDuration, parseInteger } from '../../../util/units.ts';

/**
 * What an option takes in hearsay.yaml. A `list` is one text or several; a `fault` is a text, or `true` for its
 * default.
 */
export type OptionType = 'text' | 'integer' | 'boolean' | 'list' | 'settings' | 'fault' | 'steps';

export type Tag =
  // Who receives the value of a run's option: these parts of the `RunRequest`, or only the command itself.
  | ('subject' | 'planning' | 'backend' | 'output' | 'command')
  // Neither the library nor hearsay.yaml has the option.
  | 'cliOnly'
  | 'notInFile'
  | 'notInLibrary'
  // `startCluster()` accepts it, as `run()` does.
  | 'startCluster'
  | 'needsAttach'
  // A planning option that may be combined with `--plan`.
  | 'withPlan'
  // The value holds only names, in any case.
  | 'names'
  // Neither its value nor a refusal names a protocol outside the suite, a system or a program, so these need not be
  // loaded.
  | 'noPreload';

export interface OptionSpec<Value = unknown, Tags extends Tag = Tag> {
  /** `negated` is true unless `--no-NAME` is given. `text` must not be blank. The library gives `repeated` as a list. */
  readonly kind: 'toggle' | 'negated' | 'text' | 'parsed' | 'repeated';
  readonly type: OptionType;
  /** Such as `<duration>`, or `[path]` if it may be left out, which gives `true`. Empty for a toggle. */
  readonly argument: string;
  /** A function, if the text depends on extensions that are loaded later. */
  readonly help: string | (() => string);
  /** Replaces `help` in commands other than `nemesis`. */
  readonly sharedHelp?: string;
  readonly heading?: string | undefined;
  readonly isRequired?: true;
  readonly tags: readonly Tags[];
  /** Throws a UserError that names `flag`. `earlier` is the value so far of a repeated flag. */
  parse(text: string, flag: string, earlier?: Value): Value;
}

/** In the order of the help. The key `faultEvery` is the flag `--fault-every`. */
export type OptionTable = Readonly<Record<string, OptionSpec>>;

type ValueOf<Option extends OptionSpec> = ReturnType<Option['parse']>;

type AlwaysSet = { readonly isRequired: true } | { readonly kind: 'negated' };

/** The parsed values of a table's options. */
export type Values<Table extends OptionTable> = {
  readonly [Name in keyof Table]?: ValueOf<Table[Name]> | undefined;
} & {
  readonly [Name in keyof Table as Table[Name] extends AlwaysSet ? Name : never]: ValueOf<Table[Name]>;
};

type Help = OptionSpec['help'];

const single =
  (kind: OptionSpec['kind'], type: OptionType) =>
  <Value, Tags extends Tag = never>(
    argument: string,
    parse: (text: string, flag: string) => Value,
    help: Help,
    tags: readonly Tags[] = [],
  ): OptionSpec<Value, NoInfer<Tags>> => ({ kind, type, argument, parse, help, tags });

const several =
  (type: OptionType) =>
  <Value, Tags extends Tag = never>(
    argument: string,
    collect: (text: string, earlier?: NoInfer<Value>) => Value,
    help: Help,
    tags: readonly Tags[] = [],
  ): OptionSpec<Value, NoInfer<Tags>> => ({
    kind: 'repeated',
    type,
    argument,
    parse: (given, _, earlier) => collect(given, earlier),
    help,
    tags,
  });

export const parsed = single('parsed', 'text');
export const commaList = single('parsed', 'list');
export const fault = single('parsed', 'fault');
export const repeated = several('list');
export const settings = several('settings');

export const text = <Tags extends Tag = never>(argument: string, help: Help, tags?: readonly Tags[]) =>
  single('text', 'text')(argument, (given) => given, help, tags);

export const texts = <Tags extends Tag = never>(argument: string, help: Help, tags?: readonly Tags[]) =>
  repeated(argument, (given, earlier: readonly string[] = []): readonly string[] => [...earlier, given], help, tags);

export const toggle = <Tags extends Tag = never>(help: string, tags?: readonly Tags[]) =>
  single('toggle', 'boolean')('', (): true => true, help, tags);

export const negated = (help: string): OptionSpec<boolean> & { readonly kind: 'negated' } => ({
  ...toggle(help),
  kind: 'negated',
});

export const integer = <Tags extends Tag = never>(min: number, max: number, help: Help, tags?: readonly Tags[]) =>
  single('parsed', 'integer')('<n>', (given, flag) => parseInteger(given, flag, min, max), help, tags);

/** The value and the limits are in ms. */
export const duration = <Tags extends Tag = never>(
  limits: { readonly min?: number; readonly max?: number },
  help: Help,
  tags?: readonly Tags[],
) => parsed('<duration>', (given, flag) => parseDuration(given, flag, { suggestedUnit: 's', ...limits }), help, tags);

export const oneOf =
  <T extends string>(flag: string, values: readonly T[]) =>
  (text: string): T => {
    const found = values.find((value) => value === text.toLowerCase());
    if (found !== undefined) return found;
    const hint = `use ${values.slice(0, -1).join(', ')} or ${values.at(-1)}`;
    throw unknownName(`unknown ${flag}`, text, values, hint);
  };

export const choice = <const Name extends string>(argument: string, names: readonly Name[], help: Help) =>
  parsed(argument, (given, flag) => oneOf(flag, names)(given), help, ['names']);

/** Puts the options under a heading of the help. */
export const under = <Table extends OptionTable>(heading: string, table: Table): Table =>
  Object.fromEntries(Object.entries(table).map(([name, option]) => [name, { ...option, heading }])) as Table;

/** Returns the options that have none of these tags. */
export const without = (table: OptionTable, ...tags: readonly Tag[]): OptionTable =>
  Object.fromEntries(Object.entries(table).filter(([, option]) => !option.tags.some((tag) => tags.includes(tag))));

export const helpOf = ({ help }: Pick<OptionSpec, 'help'>): string => (typeof help === 'string' ? help : help());
