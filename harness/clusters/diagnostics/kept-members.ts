/**
 * Keeps members running when their run ends. To the run, each exits as if it had been killed, so the history is
 * complete and the verdict final before anything here touches them.
 */
import type { KeptCluster } from '../../../domain/model/cluster.ts';
import { formatDiagnostics, type Sections } from '../../../domain/model/recorded/diagnostics.ts';
import { quoteOutput } from '../../../util/mask.ts';
import type { Backend, MemberTask } from '../common/backend.ts';
import type { MemberEvents, MemberHandle } from '../common/deployment.ts';
import { takeStacks } from './take-stacks.ts';

type Inspect = NonNullable<Backend['inspect']>;

interface Kept {
  readonly task: MemberTask;
  readonly handle: MemberHandle;
}

export class KeptMembers {
  isKeeping = false;
  readonly #backend: Backend;
  readonly #start: Backend['start'];
  readonly #kept = new Map<string, Kept>();

  /** Takes over the backend's `start`. The backend must have `inspect`. */
  constructor(backend: Backend) {
    this.#backend = backend;
    this.#start = backend.start.bind(backend);
    backend.start = (task, events) => this.#startKeepable(task, events);
  }

  /** From now on, a kill only seems to end a member. */
  keep(): void {
    this.isKeeping = true;
  }

  /** `ofAdapter` returns the adapter's own diagnostics of a member, and `tearDown` removes the rest of the cluster. */
  cluster(ofAdapter: (member: string) => Promise<Sections>, tearDown: () => Promise<void>): KeptCluster {
    const kept = [...this.#kept.values()];
    const access = ({ task, handle }: Kept) => (this.#backend.inspect as Inspect)(task, handle.pid);
    let ending: Promise<void> | undefined;
    const end = async (): Promise<void> => {
      for (const { handle } of kept) handle.signal('SIGKILL');
      await Promise.all(kept.map(({ handle }) => handle.ended));
      await tearDown();
    };
    return {
      members: [...this.#kept.keys()],
      diagnose: async (members, mayEnd) => {
        const chosen = members.flatMap((member) => this.#kept.get(member) ?? []);
        const own = await Promise.all(chosen.map(({ task }) => ofAdapter(task.member)));
        const taken = await takeStacks(
          chosen.map((each) => ({ log: each.task.log, access: access(each) })),
          mayEnd,
        );
        const texts = chosen.map(({ task }, index) =>
          formatDiagnostics(task.member, { ...taken[index], ...own[index] }),
        );
        return quoteOutput(texts.join(''));
      },
      locate: () =>
        Promise.all(
          kept.map(async (each) => {
            const { member: name, log } = each.task;
            return { ...(await access(each)), name, log, address: this.#backend.addressOf(name).host };
          }),
        ),
      end: () => (ending ??= end()),
    };
  }

  #startKeepable(task: MemberTask, events: MemberEvents): MemberHandle {
    let hasEnded = false;
    const { promise: ended, resolve } = Promise.withResolvers<void>();
    const end: MemberEvents['ended'] = (status, details) => {
      if (!hasEnded) events.ended(status, details);
      hasEnded = true;
      resolve();
    };
    const handle = this.#start(task, { ...events, ended: end });
    // A member that outlives its run is not this run's to signal.
    if (handle.release !== undefined) return handle;
    const signal: MemberHandle['signal'] = (name) => {
      if (name !== 'SIGKILL' || !this.isKeeping) return hasEnded ? undefined : handle.signal(name);
      if (!hasEnded) this.#kept.set(task.member, { task, handle });
      setImmediate(end, name);
    };
    const overrides: Partial<MemberHandle> = { ended, signal };
    return new Proxy(handle, {
      get(target, key) {
        const value = Reflect.get(key in overrides ? overrides : target, key);
        return typeof value === 'function' ? value.bind(target) : value;
      },
    });
  }
}
