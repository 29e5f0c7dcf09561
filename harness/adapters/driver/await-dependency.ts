/** The driver's part in the start of a dependency: only the driver can reach it. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import type { Dependency, DependencyHost } from '../../../domain/model/system.ts';
import { adapterProblemOf } from '../adapter-errors.ts';

type Host = DependencyHost & { readonly isBack?: boolean };

export interface DependencyCommand {
  readonly awaitDependency: Host;
}

export interface DependencyReport {
  readonly dependency: string;
  /** Why it is not ready yet. Undefined once it is. */
  readonly problem?: string;
}

const RETRY_MS = 100;
const CONNECT_TIMEOUT_MS = 1000;

/** Tries until the dependency is ready. The controller has the deadline. */
export async function awaitDependency(
  dependency: Dependency,
  host: Host,
  send: (report: DependencyReport) => void,
): Promise<void> {
  const report = (problem: string): void => send({ dependency: host.name, problem });
  report(`its port ${dependency.port} accepts no connection`);
  while (!(await isOpen(dependency.port, host.address))) await delay(RETRY_MS);
  report('its setUp() has not finished');
  for (let attempt = 1; ; attempt++) {
    try {
      // After a restart it has its working directory, and the members may be using it already.
      if (!host.isBack) await dependency.setUp?.(host);
      return send({ dependency: host.name });
    } catch (error) {
      report(adapterProblemOf('setUp()', error).what);
      await delay(attempt * RETRY_MS);
    }
  }
}

async function isOpen(port: number, address: string): Promise<boolean> {
  const socket = connect(port, address);
  const [{ status }] = await Promise.allSettled([
    once(socket, 'connect', { signal: AbortSignal.timeout(CONNECT_TIMEOUT_MS) }),
  ]);
  socket.destroy();
  return status === 'fulfilled';
}
