/** The requests with which a run of a real system ends (harness/run/final-prober.ts). Times are in ns. */
import type { FinalProbeLine } from '../model/history.ts';

/** The final probes of one kind of request through one member. */
export interface ProbedMember extends Pick<FinalProbeLine, 'member' | 'channel' | 'workload' | 'f'> {
  /** The first success, or else the latest event. */
  state: FinalProbeLine['event'];
  failures: number;
  readonly from: number;
  until: number;
}

export class FinalProbes {
  readonly #all = new Map<string, ProbedMember>();

  add({ member, channel, workload, f, event, time }: FinalProbeLine): ProbedMember {
    const create = (): ProbedMember => ({
      member,
      channel,
      workload,
      f,
      state: event,
      failures: 0,
      from: time,
      until: time,
    });
    const probed = this.#all.getOrInsertComputed(`${member} ${workload} ${f}`, create);
    if (probed.state === 'ok') return probed;
    if (event === 'refused' || event === 'timeout') probed.failures++;
    return Object.assign(probed, { state: event, until: time });
  }

  get haveBegun(): boolean {
    return this.#all.size > 0;
  }

  /** Leaves out members that exited meanwhile. */
  get all(): readonly ProbedMember[] {
    return [...this.#all.values()].filter(({ state }) => state !== 'down');
  }
}
