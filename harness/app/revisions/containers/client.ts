/** The command-line client of a container engine, called as the build calls it. */
import { spawnSync } from 'node:child_process';
import { environmentFor } from '../../../host/environment.ts';

/** Its value is the id of the build that created a container, network or volume. */
export const BUILD_LABEL = 'hearsay.build';
export const PROJECT_LABEL = 'com.docker.compose.project';

/** Marks an image that Compose has built because it was missing. A later build would take it as it is. */
export const IMAGE_LABEL = 'hearsay.built-by';

/** The wrapper appends an `EngineUse` to this file, in its own directory. */
export const USES_FILE = 'uses.jsonl';
/** The build's DOCKER_CONFIG, in the same directory. */
export const CONFIG_DIRECTORY = '.docker';

/** Set for a build that runs in an overlay. */
export const OVERLAY_VARIABLE = 'HEARSAY_IN_OVERLAY';

/** The words before a subcommand, such as `sudo docker --context ci`. */
export type Client = readonly string[];

export interface EngineUse {
  readonly client: Client;
  /** The images that get IMAGE_LABEL if they are built. */
  readonly missing?: readonly string[];
}

const TIMEOUT_MS = 60_000;

/** Returns undefined if the command fails. */
export function outputOf(
  [file = '', ...args]: readonly string[],
  stdin: 'ignore' | 'inherit' = 'ignore',
): string | undefined {
  const { status, stdout } = spawnSync(file, args, {
    encoding: 'utf8',
    stdio: [stdin, 'pipe', 'ignore'],
    timeout: TIMEOUT_MS,
    maxBuffer: 2 ** 26,
    ...environmentFor('command'),
  });
  return status === 0 ? stdout : undefined;
}

export const list = (client: Client, ...args: string[]): string[] => outputOf([...client, ...args])?.match(/.+/g) ?? [];

/** Makes a client select today's engine in another process too. */
export function pinned(client: Client): Client {
  const names = ['DOCKER_HOST', 'DOCKER_CONTEXT', 'DOCKER_CONFIG'];
  return ['env', ...names.map((name) => `${name}=${process.env[name] ?? ''}`), ...client];
}

/** Splits the leading flags, each with its value, from the first other word and what follows it. */
export function splitFlags(args: readonly string[], takesValue: RegExp): [flags: string[][], rest: string[]] {
  const [flags, rest] = [[] as string[][], [...args]];
  while (rest[0]?.startsWith('-')) flags.push(rest.splice(0, takesValue.test(rest[0]) ? 2 : 1));
  return [flags, rest];
}
