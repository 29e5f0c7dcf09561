/** Turns the starts of a server into the texts that its adapter reads. */
import { basename } from 'node:path';
import type { ConfigFiles, ConfigTaken } from '../../../../domain/model/system.ts';
import { withVariableNames } from '../../../../domain/model/systems/command-line.ts';
import type { Invocation } from './server-flags/invocations.ts';
import { filesOf } from './server-flags/process-state.ts';
import type { Server } from './server-flags/server-flags.ts';

export interface ConfigReader {
  readonly system: string;
  /** Says which file to pass. */
  readonly hint: string;
  /** Undefined if the adapter does not describe the server's command line. */
  readonly server: Server | undefined;
  /** Whether the server has only flags, and no file. */
  readonly takesFlags: boolean;
  /** The adapter's parser. Throws if the text is not a configuration of its system. */
  read(text: string, files?: ConfigFiles): ConfigTaken;
}

export interface ConfigSources {
  /** `redis.conf`, or `chart.yaml#redis/redis.conf`. */
  readonly label: string;
  /** What selects it after `#`. */
  readonly name?: string | undefined;
  /** In merge order. The names are for error messages. */
  readonly sources: readonly { readonly name: string; readonly text: string }[];
  readonly files: ConfigFiles;
  /** What is not applied of the unit, script or container. Reading from `files` may add to it. */
  readonly left: Record<string, string>;
}

const GO_RUNTIME = ['GOGC', 'GOMAXPROCS', 'GOMEMLIMIT'];

export function sourcesOfStarts(
  starts: readonly Invocation[],
  path: string,
  { server, takesFlags }: ConfigReader,
): ConfigSources[] {
  const all = starts.flatMap((start) => {
    const left = { ...start.left };
    const files = filesOf(start);
    const read = (file: string): string | undefined => {
      if (start.edited.has(basename(file))) left[file] = 'a script changes it';
      return files.read(file);
    };
    const native = server?.translate({ ...start, files: { ...files, read } });
    if (native === undefined) return [];
    Object.assign(left, native.left);
    for (const name of GO_RUNTIME) if (start.variables.has(name)) left[name] = 'members do not get this variable';
    const name = start.name && withVariableNames(start.name);
    const label = basename(path) + (name ? `#${name}` : '');
    return { label, name, sources: native.texts.map((text) => ({ name: label, text })), files: { read }, left };
  });
  return all.filter(({ sources, left }) => takesFlags || sources.length + Object.keys(left).length > 0);
}
