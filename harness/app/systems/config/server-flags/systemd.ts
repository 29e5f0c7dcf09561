/**
 * Reads a unit as systemd.service(5) and systemd.exec(5) describe it. The programs of supervisord have a similar form.
 */
import { unresolved } from '../../../../../domain/model/systems/command-line.ts';
import { HOOK, loadEnvironment, noteLimit, noteStopSignal, type ProcessState, type Words } from './process-state.ts';
import { parseAssignment, splitWords, substitute, type Variables, variableValue, withoutEscapes } from './variables.ts';

const QUOTED = /'(?:\\.|[^'\\])*'|"(?:\\.|[^"\\])*"|\\./g;
const WORD = new RegExp(String.raw`(?:${QUOTED.source}|\S)+`, 'g');

/** Unlike the shell, systemd replaces escapes within both kinds of quotes (systemd.syntax(7)). */
const splitSetting = (text: string): string[] =>
  (text.match(WORD) ?? []).map((word) =>
    withoutEscapes(word.replace(QUOTED, (part) => (part[0] === '\\' ? part : part.slice(1, -1)))),
  );

/**
 * Returns the commands that prepare and start the service, and adds its environment and limits to `state`. `text` has
 * no comments or continued lines.
 */
export function readUnit(text: string, state: ProcessState): { before: Words[]; commands: Words[] } {
  const values = new Map<string, string[]>();
  for (const [, key = '', raw = ''] of text.matchAll(/^[ \t]*(\w+)[ \t]*=(.*)$/gm)) {
    const value = raw
      .trim()
      .replace(/%(?:%|\((\w+)\)\d*[sd]|([a-zA-Z]))/g, (whole, name, letter) =>
        whole === '%%' ? '%' : unresolved(name ?? `specifier_${letter}`),
      );
    // An empty value discards the earlier ones.
    if (value === '' || value === 'infinity') values.delete(key);
    else values.set(key, [...(values.get(key) ?? []), value]);
  }
  for (const key of values.keys()) noteLimit(state, key);
  noteStopSignal(state, 'KillSignal', values.get('KillSignal')?.at(-1));
  if (values.get('ExecStop')?.some((command) => !/(docker|podman) (stop|rm)|kill .*TERM/.test(command)))
    state.left.ExecStop = HOOK;
  if (values.has('ExecStartPost')) state.left.ExecStartPost = HOOK;
  state.directory = (values.get('WorkingDirectory') ?? values.get('directory'))?.at(-1)?.replace(/^-/, '') ?? '';
  const commands = values.get('ExecStart') ?? values.get('command') ?? [];
  for (const word of values.get('Environment')?.flatMap(splitSetting) ?? [])
    state.variables.set(...parseAssignment(word));
  for (const value of values.get('EnvironmentFile') ?? []) {
    const path = value.replace(/^-/, '');
    if (commands.join().includes('$') || state.files.read(path) !== undefined)
      loadEnvironment(state, path, state.files, 'systemd');
  }
  const expanded = new Map(state.variables);
  for (const word of values.get('UnsetEnvironment')?.flatMap(splitSetting) ?? []) {
    const [name, value] = parseAssignment(word);
    if (word.includes('=') && state.variables.get(name) !== value) continue;
    state.variables.delete(name);
    expanded.set(name, '');
  }
  const split = (command: string): Words => wordsOfCommand(command, expanded);
  return { before: values.get('ExecStartPre')?.map(split) ?? [], commands: commands.map(split) };
}

/** `$NAME` is expanded only as a whole word, and is split. `${NAME}` is never split. */
function wordsOfCommand(command: string, variables: Variables): Words {
  const [prefixes = ''] = /^[-@:+!]*/.exec(command) ?? [];
  // After `@`, the second word is argv[0].
  const words = splitSetting(command.slice(prefixes.length)).filter(
    (_, index) => index !== 1 || !prefixes.includes('@'),
  );
  if (prefixes.includes(':')) return words;
  // The limit on expansions applies to the whole command.
  substitute(command, /\$\{?(\w+)/g, (_, name = '') => variableValue(name, variables));
  return words.flatMap((word) =>
    /^\$\w+$/.test(word)
      ? splitWords(variableValue(word.slice(1), variables))
      : word.replace(/\$\$|\$\{(\w+)\}/g, (_, name?: string) =>
          name === undefined ? '$' : variableValue(name, variables),
        ),
  );
}
