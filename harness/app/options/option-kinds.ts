/** What the declaration of an option holds, and one constructor for each kind of value. */

/**
 * What an option takes in hearsay.yaml. A `list` is one text or several; a `fault` is a text, or `true` for its
 * default.
 */
export type OptionType = 'text' | 'integer' | 'boolean' | 'list' | 'settings' | 'fault' | 'steps';

export type Tag =
  // Who receives the value: these parts of the `RunRequest`, or only the command itself.
  | ('subject' | 'planning' | 'backend' | 'output' | 'command')
  // Neither the library nor hearsay.yaml has the option.
  | 'cliOnly'
  | 'notInFile'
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

export interface RunOption<Value = unknown, Tags extends Tag = Tag> {
  /** `text` must not be blank. The library gives `repeated` as a list. */
  readonly kind: 'toggle' | 'text' | 'parsed' | 'repeated';
  readonly type: OptionType;
  /** Such as `<duration>`. Empty for a toggle. */
  readonly argument: string;
  /** A function, if the text depends on extensions that are loaded later. */
  readonly help: string | (() => string);
  /** Replaces `help` in commands other than `nemesis`. */
  readonly sharedHelp?: string;
  readonly tags: readonly Tags[];
  /** Throws a UserError. `earlier` is the value so far of a repeated flag. */
  parse(text: string, earlier?: Value): Value;
}

const declare =
  (kind: RunOption['kind'], type: OptionType) =>
  <Value, Tags extends Tag>(
    argument: string,
    parse: (text: string, earlier?: NoInfer<Value>) => Value,
    help: RunOption['help'],
    tags: readonly Tags[],
  ): RunOption<Value, Tags> => ({ kind, type, argument, parse, help, tags });

export const parsed = declare('parsed', 'text');
export const integer = declare('parsed', 'integer');
export const commaList = declare('parsed', 'list');
export const repeated = declare('repeated', 'list');
export const settings = declare('repeated', 'settings');

export const text = <Tags extends Tag>(argument: string, help: RunOption['help'], tags: readonly Tags[]) =>
  declare('text', 'text')(argument, (given) => given, help, tags);

export const toggle = <Tags extends Tag>(help: string, tags: readonly Tags[]) =>
  declare('toggle', 'boolean')('', (): true => true, help, tags);
