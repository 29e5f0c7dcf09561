/**
 * Extracts the flags that a server would get from a file that starts it. Such files also have the flags and the environment of other
 * programs, which may hold passwords.
 */
import { parseDocument } from 'yaml';
import type { ConfigTaken } from '../../model/system.ts';
import { type ContainerSpec, invocationsInContainer, invocationsInScript, type Server } from './invocations.ts';
import { joinWords, readShellScript, type ShellScript, splitWords } from './shell-script.ts';

type Words = readonly string[];

/** Parses the server's flags in `text` with `read`. Throws if the text does not start the server, or does so in ways that differ. */
export function readServerFlags(text: string, server: Server, read: (flags: string) => ConfigTaken): ConfigTaken {
  const [first, ...others] = invocationsIn(text, server).map((args) => read(flagLines(args).join('\n')));
  if (first === undefined) throw new Error(`it passes no flags to ${server.name}`);
  const effectOf = ({ settings = {}, lines }: ConfigTaken): string =>
    JSON.stringify([Object.entries(settings).sort(), lines.toSorted()]);
  if (others.some((other) => effectOf(other) !== effectOf(first)))
    throw new Error(`it starts ${server.name} with different settings; keep one`);
  return first;
}

function invocationsIn(text: string, server: Server): Words[] {
  const joined = text.replace(/^[ \t]*[#;].*\n?/gm, '').replace(/\\[ \t]*\n/g, ' ');
  if (/^\s*["']?--\w/.test(joined)) return [listedFlags(joined)];
  if (/^[ \t]*(\[Service\]|\[program:|ExecStart\s*=)/m.test(joined)) return startsIn(scriptOfUnit(joined), server);
  const containers = /^FROM /m.test(joined)
    ? [containerOfDockerfile(joined)]
    : containersIn(parseYaml(text), server.name);
  const found = containers.flatMap((container) => invocationsInContainer(container, server)).filter(hasFlags);
  return found.length > 0 ? found : startsIn(readShellScript(text), server);
}

const listedFlags = (text: string): Words =>
  readShellScript(text)
    .commands.filter(([first]) => first?.startsWith('--'))
    .flat();

const hasFlags = (args: Words): boolean => args.some((arg) => /^--(?!version$|help$)/.test(arg));

/** A file that only sets variables, such as /etc/default/NAME, has the flags in one like `ARGS` or `NAME_OPTS`. */
function startsIn(script: ShellScript, server: Server): Words[] {
  const started = invocationsInScript(script, server);
  if (started.length > 0) return started.filter(hasFlags);
  const usualName = new RegExp(`^(.*${server.name}_)?(DAEMON_|EXTRA_|command_)?(ARGS|OPTS|OPTIONS|FLAGS)$`, 'i');
  const lists = [...script.variables].flatMap(([name, value]) => {
    const words = splitWords(value);
    const isList = /^(--|\$)/.test(words[0] ?? '--');
    const isOwn =
      (script.commands.length === 0 && usualName.test(name)) || words.some((word) => server.ownFlag.test(word));
    return isList && isOwn ? [words] : [];
  });
  return lists.length === 0 ? [] : [lists.flat()];
}

/** Reads a unit of systemd, in which an empty `ExecStart` discards the earlier ones, or the programs of supervisord. */
function scriptOfUnit(text: string): ShellScript {
  const valuesOf = (key: string): string[] =>
    [...text.matchAll(new RegExp(`^[ \\t]*${key}[ \\t]*=(.*)$`, 'gm'))].map(([, value = '']) => value.trim());
  const starts = valuesOf('(?:ExecStart|command)');
  const commands = starts.slice(starts.lastIndexOf('') + 1).map((command) => command.replace(/^[-@:+!]+/, ''));
  return readShellScript([`export ${joinWords(valuesOf('Environment').flatMap(splitWords))}`, ...commands].join('\n'));
}

function containerOfDockerfile(text: string): ContainerSpec {
  const last = (instruction: string): Words => {
    const [, value = ''] = [...text.matchAll(new RegExp(`^${instruction} +(.*)$`, 'gm'))].at(-1) ?? [];
    return wordsOf(value.startsWith('[') ? parseYaml(value) : value);
  };
  return { names: last('FROM'), words: [...last('ENTRYPOINT'), ...last('CMD')] };
}

/** Finds the containers of Compose, Kubernetes and similar formats. `key` is the one under which `node` stands. */
function containersIn(node: unknown, key: string): ContainerSpec[] {
  if (typeof node !== 'object' || node === null) return [];
  if (Array.isArray(node) && typeof node[0] === 'string')
    return node[0].startsWith('--') ? [{ names: [key], words: wordsOf(node) }] : [];
  const { name = key, image, entrypoint, command, args } = node as Readonly<Record<string, unknown>>;
  const words = [entrypoint, command, args].flatMap(wordsOf);
  if (words.length > 0) return [{ names: [name, image].map(String), words }];
  return Object.entries(node).flatMap(([inner, value]) => (inner.startsWith('x-') ? [] : containersIn(value, inner)));
}

function wordsOf(value: unknown): Words {
  if (Array.isArray(value)) return value.map(String);
  return typeof value === 'string' ? splitWords(value) : [];
}

function parseYaml(text: string): unknown {
  const document = parseDocument(text, { merge: true, uniqueKeys: false, logLevel: 'error' });
  return document.errors.length > 0 ? undefined : document.toJS();
}

/** Returns `--flag` or `--flag=value` for each flag. An unknown variable does not count as a value: it may hold further flags. */
function flagLines(args: Words): string[] {
  return args.flatMap((arg, index) => {
    const [, flag, attached] = /^(--[\w.-]+)(?:[= ](.*))?$/s.exec(arg) ?? [];
    if (flag === undefined) return [];
    const next = args[index + 1] ?? '-';
    const value = (attached ?? (/^[-$]/.test(next) ? undefined : next))?.replace(/\n/g, ' ').trim();
    if (value === undefined) return flag;
    return /^[^"'].*\s/.test(value) ? `${flag}="${value}"` : `${flag}=${value}`;
  });
}
