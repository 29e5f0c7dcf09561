/** Writes the scripts that stand in for container clients on a build's PATH, and that call wrapper.ts. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { singleQuote } from '../../../util/shell-quote.ts';
import { hasProgram } from '../../clusters/requirements.ts';
import { programPath } from '../../host/program-path.ts';

export const DOCKER_CLIENTS = ['docker', 'docker-compose'];
export const PODMAN_CLIENTS = ['podman', 'podman-compose'];
/** These do not speak the Docker Engine API, so no proxy can see their requests. */
export const OTHER_CLIENTS = ['nerdctl', 'ctr', 'finch', 'buildah'];

/** Has the `Routing`. */
export const ROUTING_FILE = 'routing.json';
/** The wrapper appends a line for each command that it refuses. */
export const REFUSED_FILE = 'refused.txt';

export interface Routing {
  /** The address of each engine's proxy, by the address of the engine. */
  readonly proxies: Readonly<Record<string, string>>;
  readonly docker: string | undefined;
  readonly podman: string | undefined;
}

export function writeWrappers(directory: string, routing: Routing): void {
  const names = [...DOCKER_CLIENTS, ...PODMAN_CLIENTS, ...OTHER_CLIENTS].filter((each) =>
    hasProgram(process.env, each),
  );
  if (names.length === 0) return;
  writeFileSync(join(directory, ROUTING_FILE), JSON.stringify(routing));
  // Node.js reads --env-file even among a script's arguments, unless its own options have ended.
  const wrapper = [process.execPath, '--', programPath('container-wrapper.js'), directory].map(singleQuote).join(' ');
  for (const name of [...names, ...(hasProgram(process.env, 'sudo') ? ['sudo'] : [])])
    writeFileSync(
      join(directory, name),
      `#!/bin/sh\nhearsay_code=$(NODE_OPTIONS= ${wrapper} ${name} "$@") && eval "$hearsay_code"\n`,
      { mode: 0o700 },
    );
}
