/** Extension points for commands, and for the parts of the core's commands that an extension carries out. */
import type { Command } from '@commander-js/extra-typings';
import { type Contribution, ExtensionPoint } from '../../domain/model/extension-point.ts';
import type { ProtocolSet } from '../app/protocol-registry.ts';
import type { DockerCleanupResult, RunSelector } from '../clusters/docker/cleanup.ts';
import type { Options } from '../gates/suite/proposal/standard-scenarios.ts';
import type { CliIo, Finish } from './common/io.ts';
import type { NewFile } from './scaffold/write-files.ts';

export const COMMAND_GROUPS = ['Test:', 'Investigate:', 'Real systems:', 'Set up:', 'More:'] as const;

/** What the list of commands needs. The command itself is loaded only when it is called. */
export interface CommandEntry {
  readonly name: string;
  /** Its group in `hearsay --help`, and its position there. */
  readonly place: readonly [group: (typeof COMMAND_GROUPS)[number], position: number];
  /** One line, in lower case. */
  readonly summary: string;
  /** It calls `preloadSubjects` itself, if it needs to. */
  readonly isLight?: true;
  /** Resolves to the function that adds the command to the program. */
  load(): Promise<(program: Command, io: CliIo, finish: Finish, protocols: ProtocolSet) => void>;
}

export const COMMANDS = new ExtensionPoint<readonly CommandEntry[]>('commands');

export const commands = (...entries: CommandEntry[]): Contribution => COMMANDS.providedBy(async () => entries);

/** `compare`, for two searches. */
export interface SearchComparison {
  isSearch(path: string): boolean;
  /** Rejects with a UserError if they are not comparable. */
  compareSearches(
    before: string,
    after: string,
    options: CompareSearchesOptions,
    io: CliIo,
  ): Promise<{ readonly text: string; readonly code: number }>;
}

export const SEARCH_COMPARISON = new ExtensionPoint<SearchComparison>('search');

/** `replay --break`. Resolves to the exit code. */
export const REPLAY_BREAK = new ExtensionPoint<
  (path: string, flags: BreakFlags, protocols: ProtocolSet, log: (line: string) => void) => Promise<number>
>('search');

/** `clean --cluster kubernetes`. `target` and `request` are JSON that a run has given to its guardian. */
export interface PodCleanup {
  cleanPods(
    runs: RunSelector,
    flags: { readonly context?: string | undefined; readonly target?: string },
  ): Promise<
    Pick<DockerCleanupResult, 'restored' | 'failed'> & {
      readonly removed: number;
      readonly replaced: readonly string[];
    }
  >;
  rejoin(request: string): Promise<void>;
}

export const POD_CLEANUP = new ExtensionPoint<PodCleanup>('support for Kubernetes');

/** `new --go` and `init --go`. `go` is a directory, or import/path@version. */
export interface GoScaffold {
  newGoProtocol(name: string, go: string, io: CliIo): void;
  newGoSystem(name: string, go: string, io: CliIo): void;
  initSubject(given: ChosenSubject['options'], go: string): ChosenSubject;
}

export const GO_SCAFFOLD = new ExtensionPoint<GoScaffold>('support for Go services');

export interface CompareSearchesOptions {
  readonly change?: number | undefined;
  readonly out?: string | undefined;
  readonly markdown?: true | undefined;
  readonly json?: true | undefined;
  readonly gate?: true | undefined;
  readonly allowRegression?: true | undefined;
}

export interface BreakFlags {
  readonly property?: string | undefined;
  readonly program?: string | undefined;
  readonly cluster?: string | undefined;
  readonly binary?: string | undefined;
  readonly upgradeTo?: readonly string[] | undefined;
  /** Any other flag is rejected. */
  readonly [other: string]: unknown;
}

export interface ChosenSubject {
  readonly options: Options;
  /** What the user must complete before anything can be measured. */
  readonly scaffold?: { readonly files: readonly NewFile[]; readonly steps: readonly string[] };
}
