/**
 * dist/container-wrapper.js DIRECTORY COMMAND...: prints the shell code that runs a container client against the proxy
 * of the engine that it would use. It decides nothing else: the proxy sees the requests.
 */
import { appendFileSync } from 'node:fs';
import { basename, delimiter, join } from 'node:path';
import { singleQuote } from '../../../util/shell-quote.ts';
import { currentContextName, DEFAULT_CONTEXT } from '../../clusters/docker/engine/contexts.ts';
import { jsonOf } from '../paths.ts';
import { knownEngine } from './engines.ts';
import { isDisposable } from './refusal.ts';
import {
  DOCKER_CLIENTS,
  OTHER_CLIENTS,
  PODMAN_CLIENTS,
  REFUSED_FILE,
  ROUTING_FILE,
  type Routing,
} from './wrapper-files.ts';

const [directory = '', ...given] = process.argv.slice(2);
const routing: Routing = jsonOf(join(directory, ROUTING_FILE));

const SELECTS_ENGINE = /^(-H|-c|--host|--context)(?:=?(.+))?$/;
const TAKES_VALUE = /^(-[Hclfp]|--(host|context|config|log-level|tls(cacert|cert|key)|file|project-name))$/;

function refused(request: string): string[] {
  if (isDisposable()) return given;
  appendFileSync(join(directory, REFUSED_FILE), `${request}\n`);
  return ['sh', '-c', 'echo "hearsay: $0 is not allowed in a clone" >&2; false', request];
}

/** Takes the flags that select an engine, or that secure the connection to it, from before the subcommand. */
function withoutEngine(args: readonly string[]): { host: string | undefined; rest: string[] } {
  const [kept, rest] = [[] as string[], [...args]];
  let host: string | undefined;
  while (rest[0]?.startsWith('-')) {
    const [flag = '', ...value] = rest.splice(0, TAKES_VALUE.test(rest[0]) ? 2 : 1);
    const selected = /^--(?!host|context)/.test(flag) ? null : SELECTS_ENGINE.exec(flag);
    if (selected) host = selected[2] ?? value[0];
    else if (!flag.startsWith('--tls')) kept.push(flag, ...value);
  }
  return { host, rest: [...kept, ...rest] };
}

function routed(): string[] {
  // sudo drops the variables that name the proxies.
  const at = given.findIndex((word, index) => !/^(sudo$|env$|-|\w+=)/.test(word) && given[index - 1] !== '-u');
  const [before, program = '', args] = [given.slice(0, at), given[at], given.slice(at + 1)];
  const name = basename(program);
  const using = (variables: Readonly<Record<string, string | undefined>>, rest: readonly string[]): string[] => {
    const set = Object.entries(variables).flatMap(([key, value]) => (value === undefined ? [] : `${key}=${value}`));
    return [
      ...before,
      'env',
      '-u',
      'DOCKER_TLS_VERIFY',
      '-u',
      'DOCKER_TLS',
      '-u',
      'DOCKER_CONTEXT',
      ...set,
      program,
      ...rest,
    ];
  };
  if (at < 0 || args.every((word) => /^(-v|--version|--help)$/.test(word))) return given;
  if (OTHER_CLIENTS.includes(name)) return refused(`the client ${name}`);
  if (PODMAN_CLIENTS.includes(name))
    return routing.podman === undefined
      ? refused('Podman without its API socket (podman.socket)')
      : using({ CONTAINER_HOST: routing.podman, DOCKER_HOST: routing.podman }, args);
  if (!DOCKER_CLIENTS.includes(name))
    return /^(ba)?sh$|^make$/.test(name) ? using({ DOCKER_HOST: routing.docker }, args) : given;
  const { host = currentContextName(process.env), rest } = withoutEngine(args);
  const assigned = before.findLast((word) => word.startsWith('DOCKER_HOST='))?.replace(/.*?=/, '');
  const { address } = knownEngine(
    host === DEFAULT_CONTEXT ? assigned || process.env.DOCKER_HOST || 'unix:///var/run/docker.sock' : host,
  );
  const proxy = routing.proxies[address];
  return proxy === undefined ? refused(`the engine ${address}`) : using({ DOCKER_HOST: proxy }, rest);
}

const path = (process.env.PATH ?? '').split(delimiter).filter((each) => each !== directory);
process.stdout.write(`PATH=${singleQuote(path.join(delimiter))}\nexec ${routed().map(singleQuote).join(' ')}\n`);
