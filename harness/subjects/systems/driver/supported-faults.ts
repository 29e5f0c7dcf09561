/** The faults that a real system supports: only those injected from outside its process, since its program is not ours. */

import { settingsOf } from '../../../../impl/protocol.ts';
import { type DiscoveryFault, isDiscovery } from '../../../../nemesis/discovery.ts';
import type { KernelCapabilities } from '../../../../nemesis/linux/capabilities.ts';
import { isPacketFault, unsupportedFaults } from '../../../../nemesis/linux/unsupported.ts';
import { operatorStepOf, type PlannedFault, processOf } from '../../../../nemesis/registry.ts';
import { shiftsWallClock } from '../../../clusters/common/kernel-faults.ts';
import { UnavailableError, UserError } from '../../../model/errors.ts';
import type { FaultWithoutId } from '../../../model/nemesis.ts';
import type { AnySystem } from '../../../model/system.ts';

/** Returns a predicate for the faults that a system supports. `kernel` lists the available packet faults; undefined if unknown. */
export function supportedBy(
  system: AnySystem,
  kernel: KernelCapabilities | 'sim' | undefined,
): (fault: FaultWithoutId<PlannedFault>) => boolean {
  const mayLeave = canLeave(system);
  return (unnumbered) => {
    const fault = { id: '', ...unnumbered } as PlannedFault;
    if (unsupportedFaultError(fault, system, kernel === 'sim' ? kernel : undefined) !== undefined) return false;
    if (processOf(fault)?.action === 'leave' && !mayLeave) return false;
    return typeof kernel !== 'object' || unsupportedFaults([fault], kernel).length === 0;
  };
}

/** Whether members can leave gracefully. Creating a client to find out is safe, because clients connect lazily. */
function canLeave(system: AnySystem): boolean {
  if (system.leaveSignal !== undefined) return true;
  const settings = settingsOf(system.settings, 'default');
  const member = { name: 'n1', place: 0, address: '127.0.0.1', others: [], settings, isBack: false };
  const client = system.connect(member);
  client.close();
  return client.leave !== undefined;
}

/** Returns an error if the fault cannot be injected into this system on this machine, and undefined otherwise. */
export function unsupportedFaultError(fault: PlannedFault, system: AnySystem, where?: 'sim'): UserError | undefined {
  const { name, program } = system;
  if (isDiscovery(fault)) return unsupportedDiscoveryError(fault, system);
  if (shiftsWallClock(fault)) {
    if (where === 'sim') return undefined;
    if (program === '') {
      const message = `clock faults affect only a container's first process, and your image may start ${name} as a child process`;
      return new UnavailableError(
        message,
        `--${fault.type}`,
        "remove it, or specify the image's executable with --binary",
      );
    }
    if (process.arch === 'x64') return undefined;
    const message = 'clock faults on a real system require x86-64';
    return new UnavailableError(message, `--${fault.type}`, 'remove it');
  }
  if (isPacketFault(fault) || processOf(fault) !== undefined || operatorStepOf(fault) !== undefined) return undefined;
  const hint = 'use network faults (--partition, --loss, --delay, ...), wall clock faults, --kill, --pause or --churn';
  return new UserError(`cannot inject an in-process fault into ${name}`, `--${fault.type}`, hint);
}

function unsupportedDiscoveryError({ mode }: DiscoveryFault, { name, discovery }: AnySystem): UserError | undefined {
  const given = `--discovery ${mode}`;
  if (discovery === 'none') return new UserError(`${name} has no seeds`, given, 'leave it out');
  if (discovery === 'name' || (mode !== 'late' && mode !== 'failing')) return undefined;
  const hint = "use empty, stale or founder, or an adapter with discovery: 'name'";
  return new UserError(`${name} is given addresses as seeds, so it makes no lookup`, given, hint);
}
