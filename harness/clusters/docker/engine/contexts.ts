/**
 * Reads the docker CLI's contexts. Their layout and precedence are those of docker/cli: `cli/context/store`,
 * `resolveContextName`.
 */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { attempt } from '../../../../util/attempt.ts';
import { UserError } from '../../../../util/errors.ts';

export interface DockerContext {
  /** In DOCKER_HOST format. */
  readonly address: string;
  /** Has the context's certificates, if it exists. */
  readonly tlsDirectory: string;
  readonly skipsVerification: boolean;
}

interface Metadata {
  readonly Endpoints?: { readonly docker?: { readonly Host?: unknown; readonly SkipTLSVerify?: unknown } };
}

/** Stands for DOCKER_HOST or the local engine, and is not stored. */
export const DEFAULT_CONTEXT = 'default';

export const configDirectoryOf = (environment: NodeJS.ProcessEnv): string =>
  environment.DOCKER_CONFIG || join(environment.HOME || homedir(), '.docker');

function readJson<T>(path: string): T | undefined {
  return attempt(() => JSON.parse(readFileSync(path, 'utf8')));
}

/** Like the CLI, takes a config.json that cannot be read for an empty one. */
export function currentContextName(environment: NodeJS.ProcessEnv): string {
  if (environment.DOCKER_HOST) return DEFAULT_CONTEXT;
  const config = readJson<{ readonly currentContext?: unknown }>(join(configDirectoryOf(environment), 'config.json'));
  return String(environment.DOCKER_CONTEXT || config?.currentContext || DEFAULT_CONTEXT);
}

/** Returns undefined if no context of this name has an engine. */
export function findContext(name: string, environment: NodeJS.ProcessEnv = process.env): DockerContext | undefined {
  const store = join(configDirectoryOf(environment), 'contexts');
  const id = createHash('sha256').update(name).digest('hex');
  const endpoint = readJson<Metadata>(join(store, 'meta', id, 'meta.json'))?.Endpoints?.docker;
  if (typeof endpoint?.Host !== 'string') return undefined;
  const tlsDirectory = join(store, 'tls', id, 'docker');
  return { address: endpoint.Host, tlsDirectory, skipsVerification: endpoint.SkipTLSVerify === true };
}

export function contextNames(environment: NodeJS.ProcessEnv = process.env): string[] {
  const store = join(configDirectoryOf(environment), 'contexts/meta');
  return (attempt(() => readdirSync(store)) ?? [])
    .flatMap((id) => readJson<{ readonly Name?: string }>(join(store, id, 'meta.json'))?.Name ?? [])
    .filter((name) => findContext(name, environment) !== undefined);
}

/** Returns `host` if it is a valid engine address or names a context, and throws UserError otherwise. */
export function checkEngineHost(host: string): string {
  return host === DEFAULT_CONTEXT || findContext(host) !== undefined ? host : checkAddress(host);
}

export function checkAddress(host: string): string {
  if (/^unix:\/\/\/./.test(host)) return host;
  if (/^(tcp|http|https|ssh):\/\/[^/]/.test(host) && URL.canParse(host)) return host;
  const hint = 'use unix:///path, tcp://host:port or ssh://host';
  throw new UserError('invalid Docker engine address', host, hint);
}
