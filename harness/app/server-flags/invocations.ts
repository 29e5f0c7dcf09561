/** Finds a server's arguments in a command, also behind a shell, a container engine or a wrapper such as `sudo`. */
import { basename } from 'node:path';
import { readShellScript, type ShellScript } from './shell-script.ts';

export interface Server {
  /** The name of its program or image, without a prefix such as `prometheus-`. */
  readonly name: string;
  readonly ownFlag: RegExp;
}

type Words = readonly string[];

export interface ContainerSpec {
  /** Its name and its image, where known. */
  readonly names: Words;
  readonly words: Words;
}

const SHELL = /^(ba|da|a|z)?sh$|^su$/;
const ENGINE = /^(docker|podman|nerdctl)$/;
const WRAPPER =
  /^(exec|eval|env|sudo|nohup|nice|ionice|taskset|setsid|setpriv|setuidgid|runuser|chpst|gosu|su-exec|tini|dumb-init|daemon|start-stop-daemon|.*entrypoint.*|.*\.sh)$/;
/** Options of wrappers whose value may be named like the server. */
const NAMING_OPTION = /^(-[uUgnC]|--(user|group|reuid|regid|chuid|chdir|name))$/;
/** The options of `docker run` and `podman run` that take no value. */
const ENGINE_SWITCH =
  /^(-[ditPq]+|--(detach|disable-content-trust|init|interactive|no-healthcheck|no-hosts|oom-kill-disable|privileged|publish-all|quiet|read-only|replace|rm|rmi|sig-proxy|tty|use-api-socket))$/;

/** Whether a path or an image is the server's, perhaps with a vendor before its name, or a version after it. */
function isServer(word: string, { name }: Server): boolean {
  const base = basename(word).replace(/[:@].*|-v?\d.*|\.exe$/, '');
  return !/^-|=/.test(word) && (base === name || base.endsWith(`-${name}`));
}

/** Returns the arguments of each start of the server. */
export const invocationsInScript = ({ commands, variables }: ShellScript, server: Server): Words[] =>
  commands.flatMap((words) => invocationsInCommand(words, server, variables));

export function invocationsInContainer({ names, words }: ContainerSpec, server: Server): Words[] {
  if (words[0]?.startsWith('--') !== true) return invocationsInCommand(words, server);
  // These go to the image's entry point.
  return names.some((name) => isServer(name, server)) || words.some((word) => server.ownFlag.test(word)) ? [words] : [];
}

function invocationsInCommand(
  [path = '', ...args]: Words,
  server: Server,
  variables?: ShellScript['variables'],
): Words[] {
  if (isServer(path, server)) return [args];
  const program = basename(path);
  if (ENGINE.test(program)) return invocationsInContainer(containerOf(args), server);
  const scriptIndex = SHELL.test(program) ? args.findIndex((arg) => /^-[a-z]*c[a-z]*$/.test(arg)) + 1 : 0;
  if (scriptIndex > 0) return invocationsInScript(readShellScript(args[scriptIndex] ?? '', variables), server);
  if (!WRAPPER.test(program) && !SHELL.test(program)) return [];
  const isProgram = (word = ''): boolean =>
    isServer(word, server) || (!word.includes('=') && [SHELL, ENGINE].some((kind) => kind.test(basename(word))));
  // In `gosu NAME NAME`, the first is a user.
  const start = args.findIndex(
    (word, index) => isProgram(word) && !isProgram(args[index + 1]) && !NAMING_OPTION.test(args[index - 1] ?? ''),
  );
  if (start < 0) return [];
  if (program === 'start-stop-daemon') return args.includes('--') ? [args.slice(args.indexOf('--') + 1)] : [];
  return invocationsInCommand(args.slice(start), server, variables);
}

/** Reads `run [OPTIONS] IMAGE [COMMAND] [ARG...]`. */
function containerOf(args: Words): ContainerSpec {
  const start = args.findIndex((arg) => arg === 'run' || arg === 'create');
  const rest = start < 0 ? [] : args.slice(start + 1);
  const entrypoint: string[] = [];
  // An unknown variable may hold options, so it does not count as the image.
  while (/^-|^\$\{?\w+\}?$/.test(rest[0] ?? '')) {
    const [option = '', attached] = (rest.shift() ?? '').split(/=(.*)/s);
    const takesValue = /^(--.+|-[ditPq]*\w)$/.test(option) && !ENGINE_SWITCH.test(option) && !rest[0]?.startsWith('-');
    const value = attached ?? (takesValue ? rest.shift() : undefined);
    if (option === '--entrypoint' && value) entrypoint.push(value);
  }
  return { names: rest.slice(0, 1), words: [...entrypoint, ...rest.slice(1)] };
}
