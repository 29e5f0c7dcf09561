/**
 * dist/container-wrapper.js DIRECTORY ID PROJECT CONFIG COMMAND...: prints the shell code that runs a build's container
 * command under the build's own names. PROJECT and CONFIG are the user's COMPOSE_PROJECT_NAME and DOCKER_CONFIG.
 */
import { appendFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, delimiter, join } from 'node:path';
import { singleQuote } from '../../../util/shell-quote.ts';
import { CONFIG_DIRECTORY, type EngineUse, OVERLAY_VARIABLE, pinned, splitFlags, USES_FILE } from './client.ts';
import { ownComposeArgs } from './compose-command.ts';
import { ownDockerArgs } from './docker-command.ts';

const CLIENT = /^(docker|podman)(-compose)?$/;
const CLIENT_TAKES_VALUE =
  /^(-[Hcl]|--(host|context|config|log-level|tls(cacert|cert|key)|url|connection|root|runroot))$/;

const [directory = '', id = '', project = '', config = '', ...given] = process.argv.slice(2);
const ownConfig = join(directory, CONFIG_DIRECTORY);
// With `docker --config $DOCKER_CONFIG compose`, the wrapper would call itself.
const command = given.map((word) => word.split(ownConfig).join(config || join(homedir(), '.docker')));

function setVariable(name: string, value: string): void {
  if (value === '') delete process.env[name];
  else process.env[name] = value;
  process.stdout.write(value === '' ? `unset ${name}\n` : `export ${name}=${singleQuote(value)}\n`);
}

const record = ({ client, missing }: EngineUse): void =>
  appendFileSync(join(directory, USES_FILE), `${JSON.stringify({ client: pinned(client), missing })}\n`);

function rewritten(): readonly string[] {
  const at = command.findIndex((word) => !/^(sudo$|env$|-|\w+=)/.test(word));
  const [sudo, program = '', args] = [command.slice(0, at), command[at], command.slice(at + 1)];
  const [, engine, isStandalone] = CLIENT.exec(basename(program)) ?? [];
  if (engine === undefined) return command;
  if (process.env.COMPOSE_PROJECT_NAME === id) setVariable('COMPOSE_PROJECT_NAME', project);
  if (process.env.DOCKER_CONFIG?.startsWith(ownConfig)) setVariable('DOCKER_CONFIG', config);
  const [flags, rest] = splitFlags(args, CLIENT_TAKES_VALUE);
  // It cannot join the user namespace of the user's containers from another, and would take their state for corrupt.
  if (engine === 'podman' && process.env[OVERLAY_VARIABLE] && process.getuid?.() !== 0 && rest.length > 0)
    return ['sh', '-c', 'echo "rootless Podman cannot run in an overlay" >&2; false'];
  const client = isStandalone ? [...sudo, engine] : [...sudo, program, ...flags.flat()];
  if (isStandalone || rest[0] === 'compose') {
    const compose = isStandalone ? [...sudo, program] : [...client, 'compose'];
    const file = join(directory, `compose-${process.pid}.json`);
    const own = ownComposeArgs(command.slice(compose.length), { compose, client, id, file });
    if (own === undefined) return command;
    record({ client, ...own });
    return [...compose, ...own.args];
  }
  const own = ownDockerArgs(rest, client, id);
  if (own === undefined) return command;
  record({ client });
  return [...client, ...own];
}

setVariable(
  'PATH',
  (process.env.PATH ?? '')
    .split(delimiter)
    .filter((each) => each !== directory)
    .join(delimiter),
);
process.stdout.write(`exec ${rewritten().map(singleQuote).join(' ')}\n`);
