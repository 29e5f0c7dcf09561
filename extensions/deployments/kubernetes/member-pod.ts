/**
 * A hearsay pod on one node that runs several members as processes (agents/member-host.ts). Its image needs only Node.
 */
import { createWriteStream } from 'node:fs';
import { AgentClient, agentArguments } from '../../../harness/clusters/agents/agent-client.ts';
import type { MeasuredClockOffset } from '../../../harness/clusters/agents/clock-comparison.ts';
import type { MemberHostMethods } from '../../../harness/clusters/agents/member-host.ts';
import type { MemberEvents, MemberHandle } from '../../../harness/clusters/common/deployment.ts';
import { NODE_PATH } from '../../../harness/clusters/common/image-layout.ts';
import { ReportReader } from '../../../harness/clusters/common/report-reader.ts';
import { agentUsageReader } from '../../../harness/clusters/usage/agent-usage.ts';
import { UnavailableError } from '../../../util/errors.ts';
import type { Kubectl } from './kubectl.ts';
import { type ManagedPodSpec, podAddress, startPod } from './managed-pod.ts';

const WORKING_DIRECTORY = '/run/hearsay';

export class MemberPod {
  readonly name: string;
  /** An IPv4 literal. */
  readonly address: string;
  readonly #agent: AgentClient<MemberHostMethods>;

  static async start(kubectl: Kubectl, options: Pick<ManagedPodSpec, 'image' | 'run' | 'node'>): Promise<MemberPod> {
    const command = [NODE_PATH, ...agentArguments('member-host')];
    const spec = { ...options, role: 'members', command, workingDirectory: WORKING_DIRECTORY };
    const { name, program } = await startPod(kubectl, spec);
    const agent = new AgentClient<MemberHostMethods>(program, { sendsHeartbeat: true });
    return new MemberPod(name, await podAddress(kubectl, name), agent);
  }

  private constructor(name: string, address: string, agent: AgentClient<MemberHostMethods>) {
    this.name = name;
    this.address = address;
    this.#agent = agent;
  }

  /** Writes a file to the members' working directory. */
  write(path: string, text: string): void {
    this.#agent.notify('writeFile', { path, text });
  }

  start(log: string, file: string, environment: Readonly<Record<string, string>>, events: MemberEvents): MemberHandle {
    const agent = this.#agent;
    const reader = new ReportReader(events);
    const output = createWriteStream(log, { flags: 'a' }).on('error', () => undefined);
    const { promise: ended, resolve: onEnded } = Promise.withResolvers<void>();
    const program = agent.addProgram((event) => {
      if (event.type !== 'exit')
        return event.type === 'stdout' ? reader.push(event.text) : void output.write(event.text);
      const infraError = agent.isClosed ? this.#podLostError() : undefined;
      output.end(() => {
        events.ended(infraError === undefined ? event.status : 'its pod has ended', { infraError });
        onEnded();
      });
    });
    agent.call('startMember', { program, args: [file], environment }).then(
      (pid) => pid !== undefined && events.measurable?.(agentUsageReader(agent, { pid })),
      () => undefined,
    );
    return {
      pid: undefined,
      ended,
      send: (command) => agent.notify('write', { program, line: JSON.stringify(command) }),
      signal: (signal) => agent.notify('signalProgram', { program, signal }),
      isStopped: () => agent.call('isProgramStopped', { program }).catch(() => false),
    };
  }

  compareClocks(): Promise<MeasuredClockOffset> {
    return this.#agent.compareClocks().catch(() => Promise.reject(this.#podLostError()));
  }

  end(): Promise<void> {
    return this.#agent.end();
  }

  #podLostError(): UnavailableError {
    const { oldNode } = this.#agent;
    if (oldNode !== undefined)
      return new UnavailableError('the image needs Node.js 26', oldNode, 'use another, such as --image node:26-slim');
    return new UnavailableError('a pod that runs members has terminated', this.name, 'see kubectl get events');
  }
}
