/** The container engines that a client on this machine can find without being told an address. */
import { homedir } from 'node:os';
import { join } from 'node:path';
import { attempt } from '../../../util/attempt.ts';
import { contextNames, findContext } from '../../clusters/docker/engine/contexts.ts';
import { engineHost } from '../../clusters/docker/engine/engine.ts';
import { realPathOf, statsOf } from '../paths.ts';

export interface KnownEngine {
  /** An address, or the name of a context, which may have certificates. */
  readonly host: string;
  /** One spelling of its address. */
  readonly address: string;
}

export const socketOf = (address: string): string | undefined => /^unix:\/\/(\/.*)/.exec(address)?.[1];

export const isSocket = (path: string): boolean => statsOf(realPathOf(path))?.isSocket() === true;

export function knownEngine(host: string): KnownEngine {
  const given = findContext(host)?.address ?? host;
  const socket = socketOf(given);
  return { host, address: socket === undefined ? given : `unix://${realPathOf(socket)}` };
}

const runtimeDirectory = (): string => process.env.XDG_RUNTIME_DIR || `/run/user/${process.getuid?.()}`;

export const defaultEngine = (): KnownEngine | undefined => attempt(() => knownEngine(engineHost(undefined)));

/** Undefined unless Podman serves its API. On macOS, its machine's socket is usually the default engine. */
export function podmanEngine(): KnownEngine | undefined {
  const own = join(process.getuid?.() === 0 ? '/run' : runtimeDirectory(), 'podman/podman.sock');
  const named = [process.env.CONTAINER_HOST, `unix://${own}`].find((each = '') => isSocket(socketOf(each) ?? '/'));
  return named === undefined ? [defaultEngine()].find((each) => each?.address.includes('podman')) : knownEngine(named);
}

/** `hosts` are those that the scenarios name. */
export function knownEngines(hosts: readonly string[]): KnownEngine[] {
  const sockets = [
    '/var/run/docker.sock',
    join(runtimeDirectory(), 'docker.sock'),
    ...['run', 'desktop'].map((name) => join(homedir(), '.docker', name, 'docker.sock')),
  ].filter(isSocket);
  const others = [...hosts, ...contextNames(), ...sockets.map((path) => `unix://${path}`)].map(knownEngine);
  const all = [defaultEngine(), podmanEngine(), ...others].flatMap((each) => each ?? []);
  return all.filter(({ address }, index) => all.findIndex((each) => each.address === address) === index);
}
