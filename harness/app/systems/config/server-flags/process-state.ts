/** What is known about a process on the way to the server's start. */
import { posix } from 'node:path';
import type { AndOr, CompoundList, PipelineNode, Statement } from 'unbash';
import { NOT_FOUND, type ServerFiles } from '../../../../../domain/model/systems/command-line.ts';
import { type EnvironmentDialect, parseEnvironmentFile, type Variables } from './variables.ts';

/** A part of a shell script that can run. */
export type Node = Statement | CompoundList | AndOr | PipelineNode;

export type Words = readonly string[];

export interface ProcessState {
  variables: Variables;
  files: ServerFiles;
  /** The working directory. Empty if it is unknown. */
  directory: string;
  /** Whether the current command may or may not run. */
  isUncertain: boolean;
  /** The variables that a child process does not get. */
  readonly unexported: Set<string>;
  /** Set by `set -a`. */
  exportsAll: boolean;
  /** Each function of the shell, with the script that defines it. */
  readonly functions: Map<string, { readonly body: Node; readonly script: string }>;
  /** Shared with child processes, because calls can multiply the work. */
  readonly budget: { words: number };
  /** Names of the files that a script changes in a way that is not followed. */
  readonly edited: Set<string>;
  /** What is not applied, with the reason. */
  readonly left: Record<string, string>;
}

export interface Container {
  /** What selects it after `#`. */
  readonly name: string;
  readonly image: string;
  /** Empty for the image's own. */
  readonly entrypoint: Words;
  readonly args: Words;
  readonly state: ProcessState;
}

export const newState = (files: ServerFiles): ProcessState => ({
  variables: new Map([['@', '']]),
  files,
  directory: '',
  isUncertain: false,
  unexported: new Set(),
  exportsAll: false,
  functions: new Map(),
  budget: { words: 100_000 },
  edited: new Set(),
  left: {},
});

export const forkState = (state: ProcessState): ProcessState => ({
  ...state,
  variables: new Map(state.variables),
  unexported: new Set(state.unexported),
  functions: new Map(state.functions),
});

export const pathIn = ({ directory }: Pick<ProcessState, 'directory'>, path: string): string =>
  directory === '' || path.startsWith('/') ? path : posix.join(directory, path);

/** The files as the process names them. */
export const filesOf = ({ files, directory }: Pick<ProcessState, 'files' | 'directory'>): ServerFiles => ({
  read: (path) => files.read(pathIn({ directory }, path)),
  list: (path) => files.list(pathIn({ directory }, path)),
});

/** Records `key` if it is a limit of systemd, Docker, Compose or Kubernetes. */
export function noteLimit({ left }: ProcessState, key: string): void {
  if (/^(CPUQuota|CPUAffinity|AllowedCPUs|taskset|(--)?cpu(s|.quota|set|set-cpus|_count)|limits\.cpus?)$/.test(key))
    left[key] = 'a CPU limit; test it with --cpu';
  if (/^(Memory(Max|High|Limit)|-m|--memory|mem_limit|limits\.memory)$/.test(key)) left[key] = 'a memory limit';
}

export const HOOK = 'runs another program';

export function noteStopSignal({ left }: ProcessState, key: string, signal = ''): void {
  if (!/^((SIG)?TERM|15|)$/.test(signal)) left[key] = "members stop with their adapter's signal";
}

export function loadEnvironment(
  state: ProcessState,
  path: string,
  host: ServerFiles,
  dialect: EnvironmentDialect,
  outer: Variables = new Map(),
): void {
  const text = host.read(path);
  if (text === undefined) state.left[path] = NOT_FOUND;
  else
    for (const entry of parseEnvironmentFile(text, dialect, new Map([...state.variables, ...outer])))
      state.variables.set(...entry);
}
