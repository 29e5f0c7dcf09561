/** Finds the starts of a server, also behind a shell, a container engine or a wrapper such as `sudo`. */
import { basename } from 'node:path';
import {
  type CommandLine,
  isUnresolved,
  NOT_FOUND,
  type ServerStart,
} from '../../../../../domain/model/systems/command-line.ts';
import { containerOfRun } from './docker.ts';
import { followFileCommand } from './file-commands.ts';
import { type Container, filesOf, forkState, noteLimit, type ProcessState, type Words } from './process-state.ts';
import type { Reconfiguration } from './reconfiguration.ts';
import { ShellScript } from './shell-script.ts';
import { parseAssignment, setArguments } from './variables.ts';

export interface Invocation extends ServerStart, Pick<ProcessState, 'directory' | 'edited' | 'left'> {
  /** That of its container, if it has one. */
  readonly name?: string;
}

const SHELL = /^(ba|da|a|z)?sh$|^su$/;
const ENGINE = /^(docker|podman|nerdctl)$/;
const SCRIPT = /entrypoint|\.sh$/;
const WRAPPER =
  /^(exec|env|sudo|nohup|timeout|stdbuf|nice|ionice|numactl|taskset|setsid|setpriv|setuidgid|runuser|chpst|gosu|su-exec|tini|dumb-init|daemon|start-stop-daemon)$/;
/** Options of wrappers whose value may be named like the server. */
const NAMING_OPTION = /^(-[uUgnC]|--(user|group|reuid|regid|chuid|chdir|name))$/;
/** What a user's name or an option's value may follow. */
const TAKES_NAME = /^(gosu|su-exec|setuidgid|-(?![EHi-]$)[^=]+)$/;
const MAX_SCRIPTS = 500;

export class InvocationFinder {
  readonly #server: CommandLine;
  readonly #reconfiguration: Reconfiguration;
  /** The scripts that are being followed. One may call itself. */
  readonly #open = new Set<string>();
  #scripts = 0;

  constructor(server: CommandLine, reconfiguration: Reconfiguration) {
    this.#server = server;
    this.#reconfiguration = reconfiguration;
  }

  inScript(text: string, state: ProcessState): Invocation[] {
    if (this.#open.has(text) || text.includes('\0')) return [];
    if (++this.#scripts > MAX_SCRIPTS) throw new Error(`it runs more than ${MAX_SCRIPTS} scripts`);
    const found: Invocation[] = [];
    this.#reconfiguration.findIn(text);
    this.#open.add(text);
    new ShellScript(text, state, (words, current) => found.push(...this.inCommand(words, current))).follow();
    this.#open.delete(text);
    return found;
  }

  inContainer({ name, image, entrypoint, args, state }: Container): Invocation[] {
    const words = [...entrypoint, ...args];
    if (entrypoint.length === 0 && /^-|^agent$|^\S+\.conf$|^$/.test(args[0] ?? '')) {
      const isOwn =
        this.#isServer(image) ||
        (args.length > 0 && this.#isServer(name)) ||
        args.some((arg) => this.#server.ownFlag.test(arg));
      return isOwn ? [{ ...state, name, image, args }] : [];
    }
    const found = this.inCommand(words, state);
    if (found.length > 0)
      return found.map((start) => ({
        ...start,
        name,
        isDirect: true,
        image: entrypoint.length === 0 || SCRIPT.test(words.join(' ')) ? image : undefined,
      }));
    // A script of the image may start the server.
    if (!this.#isServer(image) || !Object.keys(state.left).some((key) => SCRIPT.test(key))) return [];
    return [{ ...state, name, image, args: /^--|^agent$|\.conf$/.test(words[1] ?? '') ? words.slice(1) : [] }];
  }

  inCommand([path = '', ...args]: Words, state: ProcessState): Invocation[] {
    this.#reconfiguration.findIn([path, ...args].join(' '));
    if (this.#isServer(path)) return [{ ...forkState(state), left: { ...state.left }, args }];
    const program = basename(path);
    if (followFileCommand(program, args, state)) return [];
    if (ENGINE.test(program)) return this.inContainer(containerOfRun(args, state));
    if (program === 'eval') return this.inScript(args.join(' '), state);
    if (program === '.' || program === 'source') return this.inScript(this.#read(args[0] ?? '', state) ?? '', state);
    const scriptIndex = SHELL.test(program) ? args.findIndex((arg) => /^-[a-z]*c[a-z]*$/.test(arg)) + 1 : 0;
    if (scriptIndex > 0) {
      const [script = '', , ...rest] = args.slice(
        args.findIndex((arg, index) => index >= scriptIndex && arg[0] !== '-'),
      );
      return this.#inChild(script, rest, state);
    }
    // That of the official images runs a command that names the server as it is.
    if (program === 'docker-entrypoint.sh' && this.#isServer(args[0] ?? '') && state.files.read(path) === undefined)
      return this.inCommand(args, state);
    const script = SCRIPT.test(program) ? this.#read(path, state) : undefined;
    const found = script === undefined ? [] : this.#inChild(script, args, state);
    if (found.length > 0) return found;
    if ([WRAPPER, SHELL, SCRIPT].some((kind) => kind.test(program))) return this.#inWrapper(program, args, state);
    return isUnresolved(program) && args[0]?.startsWith('-') && args.some((arg) => this.#server.ownFlag.test(arg))
      ? [{ ...state, args }]
      : [];
  }

  #inWrapper(program: string, args: Words, state: ProcessState): Invocation[] {
    const isProgram = (word = ''): boolean =>
      this.#isServer(word) ||
      (!word.includes('=') && [SHELL, ENGINE, SCRIPT].some((kind) => kind.test(basename(word))));
    // In `gosu NAME NAME`, the first is a user.
    const start = args.findIndex(
      (word, index) =>
        isProgram(word) &&
        !(this.#isServer(word) && isProgram(args[index + 1])) &&
        !NAMING_OPTION.test(args[index - 1] ?? ''),
    );
    // In `sudo chown NAME FILE`, another program comes first.
    const isOther = (word: string, index: number): boolean =>
      /^[a-z/][\w/-]*$/.test(word) &&
      !WRAPPER.test(basename(word)) &&
      !TAKES_NAME.test(basename(args[index - 1] ?? program));
    if (start < 0 || args.slice(0, start).some(isOther)) return [];
    noteLimit(state, program);
    for (const word of args.slice(0, start)) {
      if (!/^\w+=/.test(word)) continue;
      const [name, value] = parseAssignment(word);
      state.variables.set(name, value);
      state.unexported.delete(name);
    }
    if (program !== 'start-stop-daemon') return this.inCommand(args.slice(start), state);
    return args.includes('--') ? [{ ...state, args: args.slice(args.indexOf('--') + 1) }] : [];
  }

  /** A child process shares the files, and gets a copy of the exported variables. */
  #inChild(script: string, args: Words, state: ProcessState): Invocation[] {
    const child = forkState(state);
    for (const name of state.unexported) child.variables.delete(name);
    setArguments(child.variables, args);
    const found = this.inScript(script, child);
    state.files = child.files;
    return found;
  }

  #read(path: string, state: ProcessState): string | undefined {
    const text = filesOf(state).read(path) ?? state.files.read(path);
    if (text === undefined) state.left[basename(path)] = NOT_FOUND;
    return text;
  }

  /** Whether a path or an image is the server's, perhaps with a version after its name. */
  #isServer(word: string): boolean {
    const name = basename(word).replace(/[:@].*|-v?\d.*|\.exe$/, '');
    return !/^-|=|init\.d\//.test(word) && this.#server.program.test(name);
  }
}
