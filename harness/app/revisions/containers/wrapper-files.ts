/** Writes the scripts that stand in for the container clients, and that call wrapper.ts. */
import { readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { createNewDirectory } from '../../../host/directories.ts';
import { programPath } from '../../../host/program-path.ts';
import { attempt } from '../../../util/attempt.ts';
import { singleQuote } from '../../../util/shell-quote.ts';
import { CONFIG_DIRECTORY } from './client.ts';

const writeScript = (path: string, text: string): void => writeFileSync(path, `#!/bin/sh\n${text}\n`, { mode: 0o700 });

export function writeWrappers(directory: string, id: string, programs: readonly string[]): void {
  const { COMPOSE_PROJECT_NAME = '', DOCKER_CONFIG = '' } = process.env;
  const words = [
    process.execPath,
    programPath('container-wrapper.js'),
    directory,
    id,
    COMPOSE_PROJECT_NAME,
    DOCKER_CONFIG,
  ];
  const call = (name: string): string =>
    `hearsay_code=$(NODE_OPTIONS= ${words.map(singleQuote).join(' ')} ${name} "$@") && eval "$hearsay_code"`;
  for (const name of programs) writeScript(join(directory, name), call(name));
  // A build may set its own PATH. Any docker still takes Compose from DOCKER_CONFIG, and passes it all its arguments.
  const [users, own] = [resolve(DOCKER_CONFIG || join(homedir(), '.docker')), join(directory, CONFIG_DIRECTORY)];
  mirror(users, own, 'cli-plugins', ['config.json']);
  mirror(join(users, 'cli-plugins'), join(own, 'cli-plugins'), 'docker-compose');
  const metadata = singleQuote(JSON.stringify({ SchemaVersion: '0.1.0', Vendor: 'hearsay' }));
  writeScript(
    join(own, 'cli-plugins/docker-compose'),
    `if [ "$1" = docker-cli-plugin-metadata ]; then echo ${metadata}; exit; fi\n${call('docker')}`,
  );
}

/** Links to each entry but one. The build may create those of `expected`. */
function mirror(from: string, to: string, except: string, expected: readonly string[] = []): void {
  createNewDirectory(to);
  for (const name of new Set([...expected, ...(attempt(() => readdirSync(from)) ?? [])]))
    if (name !== except) symlinkSync(join(from, name), join(to, name));
}
