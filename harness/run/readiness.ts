/**
 * Decides whether a member is ready. A real system has a readiness probe. A protocol is ready when it is up and, if
 * members report statuses, lists another member as alive; it stays ready while it lists one as alive or suspect.
 */
import type { Observation } from '../../impl/protocol.ts';

type OnChange = (member: string, isReady: boolean, time: number) => void;

interface ProcessReadiness {
  isReady: boolean;
  /**
   * The peers that it lists as alive or suspect, each with its protocol. Kept only for a process that a deployment
   * started.
   */
  readonly peers: Set<string> | undefined;
}

export class Readiness {
  readonly #onChange: OnChange;
  /** The members that are up. */
  readonly #processes = new Map<string, ProcessReadiness>();
  /** What members have reported so far, and every member must therefore report. */
  #evidence: 'none' | 'peer' | 'probe';

  /** `mayAllBeAlone`: no member may have reported a peer yet, because none has found one. */
  constructor(onChange: OnChange, mayAllBeAlone = false) {
    this.#evidence = mayAllBeAlone ? 'peer' : 'none';
    this.#onChange = onChange;
  }

  up(member: string, isDeployed: boolean, time: number): void {
    this.#processes.set(member, { isReady: false, peers: isDeployed ? new Set() : undefined });
    if (this.#evidence === 'none') this.#set(member, true, time);
  }

  down(member: string): void {
    this.#processes.delete(member);
  }

  probed(member: string, isReady: boolean, time: number): void {
    this.#evidence = 'probe';
    this.#set(member, isReady, time);
  }

  observe(member: string, channel: string, observation: Observation, time: number): void {
    if (this.#evidence === 'probe' || (observation.kind !== 'status' && observation.kind !== 'recall')) return;
    this.#evidence = 'peer';
    const { subject, status } = observation;
    if (subject === member) return;
    const peers = this.#processes.get(member)?.peers;
    if (status === 'alive' || status === 'suspect') peers?.add(`${channel} ${subject}`);
    else if (peers?.delete(`${channel} ${subject}`) && peers.size === 0) this.#set(member, false, time);
    if (status === 'alive') this.#set(member, true, time);
  }

  #set(member: string, isReady: boolean, time: number): void {
    const state = this.#processes.get(member);
    if (state === undefined || state.isReady === isReady) return;
    state.isReady = isReady;
    this.#onChange(member, isReady, time);
  }
}
