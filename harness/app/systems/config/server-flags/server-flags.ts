/**
 * Extracts what a server would get from a file that starts it. Such files also have the flags and the environment of
 * other programs, which may hold passwords.
 */
import { basename } from 'node:path';
import {
  type CommandLine,
  isUnresolved,
  type ServerFiles,
  strayArguments,
} from '../../../../../domain/model/systems/command-line.ts';
import { containersOfYaml, NOT_MERGED } from './compose.ts';
import { containerOfDockerfile, isDockerfile } from './dockerfile.ts';
import { type Invocation, InvocationFinder } from './invocations.ts';
import { newState, type ProcessState } from './process-state.ts';
import { Reconfiguration } from './reconfiguration.ts';
import { ShellScript } from './shell-script.ts';
import { readUnit } from './systemd.ts';
import { splitWords, withoutTemplates } from './variables.ts';

export interface Server extends CommandLine {
  readonly name: string;
}

/** A statement of a Jinja, ERB or Go template, with its line if it stands alone. */
const STATEMENT = String.raw`(?:\{%(?:(?!%\}).){0,500}%\}|<%(?!=)[^>\n]{0,500}%>|\{\{-? *(?:if|else|end|range|with)\b[^}\n]{0,500}\}\})`;
const TEMPLATE_STATEMENT = new RegExp(String.raw`^[ \t]*${STATEMENT}[ \t]*\n|${STATEMENT}`, 'gm');

const logicalLines = (text: string): string => text.replace(/^[ \t]*[#;].*\n?/gm, '').replace(/\\[ \t]*\n/g, ' ');

export function invocationsInFile(path: string, content: string, server: Server, files: ServerFiles): Invocation[] {
  const directory = `${basename(path)}.d`;
  const dropIns = (path.endsWith('.service') && files.list(directory)?.filter((name) => name.endsWith('.conf'))) || [];
  const whole = [content, ...dropIns.sort().map((name) => files.read(`${directory}/${name}`))].join('\n');
  const text = whole.replace(TEMPLATE_STATEMENT, '');
  const left: Record<string, string> =
    text === whole ? {} : { 'template conditions': 'every branch is read; render the file' };
  const override = basename(path).replace(/compose(\.ya?ml)$/, 'compose.override$1');
  if (override !== basename(path) && files.read(override) !== undefined) left[override] = NOT_MERGED;
  const reconfiguration = new Reconfiguration(server);
  const starts = invocationsIn(
    path,
    withoutTemplates(text),
    server,
    files,
    new InvocationFinder(server, reconfiguration),
  );
  return reconfiguration.addTo(starts).map((start) => ({
    ...start,
    left: { ...start.left, ...left },
  }));
}

function invocationsIn(
  path: string,
  text: string,
  server: Server,
  files: ServerFiles,
  finder: InvocationFinder,
): Invocation[] {
  const state = newState(files);
  const joined = logicalLines(text);
  if (/^\s*["']?--?\w/.test(joined)) {
    const args: string[] = [];
    new ShellScript(joined, state, (words) => words[0]?.startsWith('-') && args.push(...words)).follow();
    return [{ ...state, args }];
  }
  if (!isDockerfile(text) && /^[ \t]*(\[Service\]|\[program:|ExecStart\s*=)/m.test(joined)) {
    const { before, commands } = readUnit(joined, state);
    for (const words of before) finder.inCommand(words, state);
    const found = commands.flatMap((words) => finder.inCommand(words, state));
    return found.length > 0 ? found : invocationsInVariables(state, server, commands.length === 0);
  }
  const containers = isDockerfile(text)
    ? [containerOfDockerfile(text, files, basename(path))]
    : containersOfYaml(text, files, server.name);
  if (containers.length > 0) return containers.flatMap((container) => finder.inContainer(container));
  if (/^(services|include):/m.test(joined))
    throw new Error('it is not valid YAML, or has no service with an image or a command');
  const found = finder.inScript(text, state);
  // An init system may call a function that the script itself does not.
  if (found.length === 0)
    found.push(...finder.inScript([...state.functions.keys()].map((name) => `(${name} $arguments)`).join('\n'), state));
  if (found.length > 0) return found;
  const commands: unknown[] = [];
  new ShellScript(text, newState(files), (words) => commands.push(words)).follow();
  return invocationsInVariables(state, server, commands.length === 0);
}

/** A file that only sets variables, such as /etc/default/NAME, has the flags in one like `ARGS` or `NAME_OPTS`. */
function invocationsInVariables(state: ProcessState, server: Server, onlySetsVariables: boolean): Invocation[] {
  const usualName = new RegExp(`^(.*${server.name}_)?(DAEMON_|EXTRA_|command_)?(ARGS|OPTS|OPTIONS|FLAGS)$`, 'i');
  const lists = [...state.variables].flatMap(([name, value]) => {
    const words = splitWords(value);
    const [first = '-'] = words;
    const isOwn = (onlySetsVariables && usualName.test(name)) || words.some((word) => server.ownFlag.test(word));
    return isOwn && (/^-|^agent$/.test(first) || isUnresolved(first)) ? [words] : [];
  });
  return lists.length === 0 ? [] : [{ ...state, args: lists.flat() }];
}

/** The command line of a server whose `readConfig` takes `--flag` or `--flag=value` on each line. */
export const flagsAsLines = (name: string, ownFlag: RegExp): CommandLine => ({
  program: new RegExp(`(^|-)${name}$`),
  ownFlag,
  translate({ args, image }) {
    if (args.some((arg) => /^--(version|help)$/.test(arg)) || (args.length === 0 && image !== undefined))
      return undefined;
    const [rest, lines, stray]: [string[], string[], string[]] = [[...args], [], []];
    for (let arg = rest.shift(); arg !== undefined; arg = rest.shift()) {
      const [, flag, attached] = /^(--[\w.-]+)(?:[= ](.*))?$/s.exec(arg) ?? [];
      if (flag === undefined) {
        stray.push(arg);
        continue;
      }
      const value = (attached ?? (rest[0]?.startsWith('-') ? undefined : rest.shift()))?.replace(/\n/g, ' ').trim();
      if (value === undefined) lines.push(flag);
      else lines.push(/^[^"'].*\s/.test(value) ? `${flag}="${value}"` : `${flag}=${value}`);
    }
    return { texts: lines, left: strayArguments(stray) };
  },
  join: (texts) => texts.join('\n'),
});
