/**
 * Finds an image's STOPSIGNAL. Kubernetes does not report it, so this deletes a pod of that image and sees which signal
 * arrives.
 */

import { withTimeout } from '../../../harness/clusters/common/timeout.ts';
import { UnavailableError } from '../../../util/errors.ts';
import type { Kubectl } from './kubectl.ts';
import { startPod } from './managed-pod.ts';

const SIGNALS = ['SIGTERM', 'SIGINT', 'SIGQUIT', 'SIGHUP', 'SIGUSR1', 'SIGUSR2', 'SIGWINCH'] as const;
export type StopSignal = (typeof SIGNALS)[number];

const WAITING = 'waiting';
const TIMEOUT_MS = 60_000;

/** Resolves to undefined for SIGTERM, the default. `kubectl` must be bound to hearsay's namespace. */
export async function findStopSignal(kubectl: Kubectl, image: string, run: string): Promise<StopSignal | undefined> {
  const spec = { image, run, role: 'signal', command: ['sh'], isRealSystem: true } as const;
  const { name, program: shell } = await startPod(kubectl, spec);
  const received = new Promise<StopSignal | undefined>((resolve, reject) => {
    shell.onLine((line) => {
      if (line === WAITING) kubectl.delete('pod', name).catch(reject);
      else if (SIGNALS.some((signal) => signal === line)) resolve(line as StopSignal);
    });
    void shell.ended.then(() => resolve(undefined));
  });
  const traps = SIGNALS.map((signal) => `trap 'echo ${signal}; exit' ${signal.slice('SIG'.length)}`);
  shell.write([...traps, `echo ${WAITING}`, 'read -r line'].join('; '));
  const signal = await withTimeout(received, TIMEOUT_MS, undefined).finally(() => shell.stop());
  if (signal !== undefined) return signal === 'SIGTERM' ? undefined : signal;
  const message = `this image's STOPSIGNAL is none of ${SIGNALS.join(', ')}`;
  throw new UnavailableError(message, image, 'use --cluster docker, or --attach');
}
