/**
 * The driver in the simulator (dist/sim-driver.cjs). It is evaluated anew for each run, in the VM context of
 * adapter-sandbox.ts.
 */

import type { AnySystem } from '../../../../../domain/model/system.ts';
import type { PreloadCommand } from '../../../../../harness/adapters/driver/preload.ts';
import { type DriverCommand, RunDriver } from '../../../../../harness/adapters/driver/run-driver.ts';
import { flattenAdapter } from '../../../../../harness/adapters/flat-adapter.ts';
import { alertmanager } from '../../../../systems/adapters/alertmanager/alertmanager.ts';
import { VirtualAbortController, VirtualAbortSignal } from './abort.ts';
import type { StartGuest } from './contract.ts';
import { createFetch, VirtualHeaders } from './fetch.ts';

/** The built-in adapters that have `go`. The registry would also load the clients of all others. */
export const SIMULATED_SYSTEMS: readonly AnySystem[] = [alertmanager];

export const startGuest: StartGuest = (host, adapter) => {
  Object.assign(globalThis, {
    fetch: createFetch(host),
    Headers: VirtualHeaders,
    AbortController: VirtualAbortController,
    AbortSignal: VirtualAbortSignal,
  });
  // Stacks have the lines of bundles, which would send an adapter's author to the wrong place.
  Error.stackTraceLimit = 0;
  const isCustomAdapter = typeof adapter !== 'string';
  const given = (isCustomAdapter ? adapter() : SIMULATED_SYSTEMS.find(({ name }) => name === adapter)) as AnySystem;
  const system = flattenAdapter(given);
  const driver = new RunDriver({ system, isCustomAdapter, send: (report) => host.send(JSON.stringify(report)) });
  return {
    handle(text) {
      const command = JSON.parse(text) as DriverCommand | PreloadCommand;
      if ('preload' in command) driver.preload(command.preload).catch((error) => driver.reportUncaught(error));
      else driver.handle(command);
    },
    reportUncaught: (error) => driver.reportUncaught(error),
  };
};
