/** Starts the servers of an adapter's `dependsOn`. They have no client, and report only that they are ready or up. */

import { join } from 'node:path';
import type { Plan } from '../../../domain/model/plan.ts';
import type { Dependency, Member } from '../../../domain/model/system.ts';
import { installationOf, type SystemWith } from '../../../domain/model/systems/system-capabilities.ts';
import type { RunningProgram } from '../../../nemesis/linux/shell.ts';
import { DependencyError } from '../../../util/errors.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { Backend, DependencyPackage } from '../../clusters/common/backend.ts';
import type { Launch, MemberEvents, MemberHandle } from '../../clusters/common/deployment.ts';
import { errorLineOfLog } from '../../clusters/common/member-process.ts';
import { commandOf } from '../member-command.ts';
import type { DependencyCommand, DependencyReport } from './await-dependency.ts';
import { formTimeoutMs } from './timeouts.ts';

const commandOfDependency = (name: string, dependency: Dependency, host: Member) =>
  commandOf({ name, command: (given) => dependency.command(given) }, { ...host, name }, 'dependency');

/** Returns what backends need in order to install the dependencies. `sample` is a member of the prepared cluster. */
export function dependencyPackagesOf(system: SystemWith<'preparation'>, sample: Member): DependencyPackage[] {
  return Object.entries(system.dependsOn ?? {}).map(([name, dependency]) => ({
    ...installationOf({ ...dependency, name, install: `install it for the dependency ${name}` }),
    image: dependency.image,
    command: () => commandOfDependency(name, dependency, sample),
  }));
}

interface Context {
  readonly backend: Pick<Backend, 'start'>;
  readonly directory: string;
  readonly driver: Pick<RunningProgram, 'write'>;
  readonly system: Parameters<typeof formTimeoutMs>[0];
}

export class DependencyLauncher {
  readonly #context: Context;
  readonly #listeners = new Map<string, (report: DependencyReport) => void>();

  constructor(context: Context) {
    this.#context = context;
  }

  onReport(report: DependencyReport): void {
    this.#listeners.get(report.dependency)?.(report);
  }

  launch(launch: Launch, dependency: Dependency, first: Member, events: MemberEvents): MemberHandle {
    const { backend, directory, driver } = this.#context;
    const [host, launchedAtMs] = [{ ...first, isBack: launch.restore }, performance.now()];
    const { name } = host;
    const log = join(directory, 'members', `${name}.log`);
    const command = commandOfDependency(name, dependency, host);
    const system = { member: host, command, directory: join(directory, 'state', name) };
    let problem: string | undefined = 'the driver does not respond';
    let hasTimedOut = false;
    const timeOut = (): void => {
      hasTimedOut = true;
      started.signal('SIGKILL');
    };
    // Only the first start has the cluster's deadline.
    const timer = host.isBack ? setTimeout(timeOut, formTimeoutMs(this.#context.system)) : undefined;
    const ended: MemberEvents['ended'] = (status, details) => {
      clearTimeout(timer);
      const what = hasTimedOut ? `did not become ready: ${problem}` : `exited with ${status}`;
      const failure = new DependencyError(name, `${what}; its log says: ${errorLineOfLog(log)}`);
      events.ended(status, { infraError: details?.infraError ?? failure });
    };
    const started = backend.start({ ...launch, program: dependency.program, log, system }, { ...events, ended });
    this.#listeners.set(name, (report) => {
      problem = report.problem ?? problem;
      if (report.problem !== undefined) return;
      clearTimeout(timer);
      // A container may listen before its namespace has the active faults.
      void Promise.resolve(started.prepared).then(() => events.report({ type: 'ready', port: dependency.port }));
    });
    driver.write(JSON.stringify({ awaitDependency: host } satisfies DependencyCommand));
    return {
      pid: started.pid,
      ended: started.ended,
      signal: (signal) => started.signal(signal),
      isStopped: () => started.isStopped(),
      send(command) {
        if (command.type === 'start-timeout') timeOut();
        if (command.type !== 'start') return;
        const startupNs = host.isBack ? Math.round((performance.now() - launchedAtMs) * NS_PER_MS) : 0;
        events.report({ type: 'up', time: (command.sinceNs ?? 0) + startupNs });
      },
    };
  }
}

/** A dependency is not upgraded, but it may be from the new adapter, and read settings that only that one has. */
export function dependencySettings({ channels }: Plan, { name }: { readonly name: string }): unknown {
  const channel = channels.find(({ protocol }) => protocol === name);
  return channel && { ...channel.upgrade?.settings, ...channel.settings };
}
