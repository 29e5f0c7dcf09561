/** Runs the actions of an adapter's `api` for one process. */

import type { Member } from '../../../domain/model/system.ts';
import { type Api, type CallArguments, DESCRIBE_API } from '../../../domain/model/systems/api.ts';
import type { SystemApi } from '../../../domain/model/systems/system-api.ts';
import type { Data, Observation } from '../../../impl/protocol.ts';
import { split } from '../../../util/rng.ts';
import { describeMemberError } from './describe-error.ts';

const DEFAULT_TIMEOUT_MS = 30_000;
const MAX_TEXT_LENGTH = 300;

type Observe = (observation: Observation) => void;

export class ApiCaller {
  readonly #api: SystemApi<Member>;
  readonly #member: Member;
  readonly #members: ReadonlyMap<string, Member>;
  readonly #reported = new Set<string>();

  /** `members` has the latest process of each. */
  constructor(api: SystemApi<Member> | undefined, member: Member, members: ReadonlyMap<string, Member>) {
    this.#api = api ?? {};
    this.#member = member;
    this.#members = members;
  }

  handle(f: string, value: Data, observe: Observe): void {
    if (f === DESCRIBE_API) observe({ kind: 'api', ...this.#describe() });
    else void this.#call(value as CallArguments & { id: number }, observe);
  }

  #describe(): Api {
    const { actions = {}, options = {} } = this.#api;
    const described = Object.entries(actions).map(
      ([name, { maxCount = 0, maxSize = 0, timeoutMs = DEFAULT_TIMEOUT_MS, needs = [] }]) => [
        name,
        { maxCount, maxSize, timeoutMs, needs },
      ],
    );
    return { actions: Object.fromEntries(described), options };
  }

  async #call(
    { id, action: name, count, size, seed, ...planned }: CallArguments & { id: number },
    observe: Observe,
  ): Promise<void> {
    const [action, member] = [this.#api.actions?.[name], this.#member];
    if (action?.run === undefined || action.needs?.some((option) => member.options?.[option] !== true)) return;
    const { timeoutMs = DEFAULT_TIMEOUT_MS, isDisruptive = false } = action;
    const peer = this.#members.get(planned.peer) ?? member;
    const assert = (holds: boolean, invariant: string, details?: string): void => {
      const key = `${holds} ${invariant}`;
      if (this.#reported.has(key)) return;
      this.#reported.add(key);
      observe({
        kind: 'assert',
        name: invariant,
        holds: Boolean(holds),
        details: holds ? undefined : details?.slice(0, MAX_TEXT_LENGTH),
      });
    };
    observe({ kind: 'call', call: id, action: name, peer: peer.name, isDisruptive });
    const signal = AbortSignal.timeout(timeoutMs);
    // From outside, a call that hangs looks like one to a paused member. So it fails, which is a violation only on a
    // healthy cluster.
    const timeout = new Promise((_, reject) =>
      signal.addEventListener('abort', () => reject(new Error(`no return within ${timeoutMs} ms`))),
    );
    const run = async () => action.run({ id, member, peer, count, size, random: split(String(seed)), signal, assert });
    try {
      await Promise.race([timeout, run()]);
      observe({ kind: 'return', call: id, outcome: 'ok', error: '' });
    } catch (error) {
      observe({
        kind: 'return',
        call: id,
        outcome: 'error',
        error: describeMemberError(error).slice(0, MAX_TEXT_LENGTH),
      });
    }
  }
}
