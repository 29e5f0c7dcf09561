/** A replicated service behind an adapter, in virtual time. It serves every workload, and has at most one defect. */

import { fieldsOf } from '../../../domain/facts/data-fields.ts';
import type { Cluster, ClusterEvents } from '../../../domain/model/cluster.ts';
import type { Data, Observation, Outcome } from '../../../impl/protocol.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { explainExit } from '../../adapters/driver/system-members.ts';

export const CHANNEL = 'service';
export const MEMBERS = ['n1', 'n2', 'n3'];
/** A correct service needs a tenth of this for everything, and a slow one three times as long. */
export const BOUND_MS = 1000;

export type Defect =
  | 'never-readmits'
  | 'slow-readmission'
  | 'slow-detection'
  | 'slow-refutation'
  | 'keeps-departed'
  | 'slow-failover'
  | 'outage-after-crash'
  | 'outage-after-return'
  | 'invents-values'
  | 'invents-numbers'
  | 'stale-reads'
  | 'cas-always-succeeds'
  | 'alters-echo'
  | 'repeats-ids'
  | 'reads-unwritten'
  | 'loses-last-messages'
  | 'alters-broadcasts'
  | 'slow-broadcasts'
  | 'no-catch-up'
  | 'drops-first-broadcast'
  | 'swaps-broadcasts'
  | 'exits-at-restart'
  | 'exits-after-restart';

type Declared = Parameters<typeof explainExit>[0];

interface Broadcast {
  readonly origin: string;
  readonly sequence: number;
  readonly value: Data;
}

class Service {
  now = 0;
  readonly up = new Set<string>();
  readonly listed = new Set<string>();
  readonly values: Record<string, Data> = {};
  readonly numbers: number[] = [];
  readonly #events: ClusterEvents;
  readonly #defect: Defect | undefined;
  readonly #declared: Declared;
  readonly #queue: { readonly time: number; readonly callback: () => void }[] = [];
  readonly #previous: Record<string, Data> = {};
  readonly #logs = new Map<string, Data[]>();
  readonly #positions = new Map<string, number>();
  readonly #broadcasts: Broadcast[] = [];
  readonly #delivered = new Map(MEMBERS.map((member) => [member, 0]));
  #owner = 'n1';
  #ids = 0;
  #refusesUntil = 0;

  constructor(events: ClusterEvents, defect: Defect | undefined, declared: Declared) {
    this.#declared = declared;
    this.#events = events;
    this.#defect = defect;
    // Without faults, n1 briefly suspects n3.
    this.after(600, () => this.#status('n1', 'n3', 'suspect'));
    this.after(600 + this.#timeOf('slow-refutation'), () => this.#status('n1', 'n3', 'alive'));
  }

  at(time: number, callback: () => void): void {
    const index = this.#queue.findLastIndex((each) => each.time <= Math.max(this.now, time));
    this.#queue.splice(index + 1, 0, { time: Math.max(this.now, time), callback });
  }

  after(ms: number, callback: () => void): void {
    this.at(this.now + ms * NS_PER_MS, callback);
  }

  run(isOver: () => boolean): void {
    for (let next = this.#queue.shift(); next !== undefined && !isOver(); next = this.#queue.shift()) {
      if (next.time > 600_000 * NS_PER_MS) throw new Error('the run does not end');
      this.now = next.time;
      next.callback();
    }
  }

  #timeOf(defect: Defect): number {
    return this.#defect === defect ? 3 * BOUND_MS : BOUND_MS / 10;
  }

  #observe(member: string, observation: Observation): void {
    if (this.up.has(member)) this.#events.observe(member, 1, CHANNEL, observation, this.now);
  }

  #status(observer: string, subject: string, status: 'alive' | 'suspect' | 'dead'): void {
    if (observer !== subject)
      this.#observe(observer, { kind: 'status', subject, subjectLife: 0, status, incarnation: 0 });
    const isKept = status !== 'dead' || this.#defect === 'keeps-departed';
    this.#observe(observer, { kind: 'entry', id: subject, subject, status: isKept ? status : 'removed' });
  }

  #list(member: string, isListed: boolean): void {
    this.listed[isListed ? 'add' : 'delete'](member);
    for (const observer of MEMBERS) this.#status(observer, member, isListed ? 'alive' : 'dead');
  }

  start(member: string, boot: number): void {
    if (boot > 1 && this.#defect === 'exits-at-restart') {
      this.#quit(member);
      return;
    }
    if (boot > 1 && this.#defect === 'exits-after-restart') this.after(BOUND_MS, () => this.#quit(member));
    this.up.add(member);
    this.#events.up(member, 1, boot, this.now);
    for (const subject of this.listed) this.#status(member, subject, 'alive');
    this.#observe(member, { kind: 'owner', part: 'all', owner: this.#owner });
    if (boot === 1) this.#list(member, true);
    else this.#return(member);
  }

  /** Exits unasked, and logs why. */
  #quit(member: string): void {
    this.up.delete(member);
    this.#events.down(member, 1, this.now, false, explainExit(this.#declared, 'exit code 1', 'my config is too old'));
    this.after(BOUND_MS / 10, () => this.#list(member, false));
  }

  #return(member: string): void {
    if (this.#defect === 'outage-after-return') this.#refusesUntil = this.now + 3 * BOUND_MS * NS_PER_MS;
    if (this.#defect !== 'never-readmits') this.after(this.#timeOf('slow-readmission'), () => this.#list(member, true));
    if (this.#defect === 'no-catch-up') this.#delivered.set(member, this.#broadcasts.length);
    this.#deliver(member, this.#broadcasts.length);
  }

  crash(member: string): void {
    this.exit(member);
    if (this.#defect === 'outage-after-crash') this.#refusesUntil = this.now + 3 * BOUND_MS * NS_PER_MS;
    this.after(this.#timeOf('slow-detection'), () => this.#list(member, false));
    if (member !== this.#owner) return;
    this.after(this.#timeOf('slow-failover'), () => {
      this.#owner = 'n2';
      for (const observer of MEMBERS) this.#observe(observer, { kind: 'owner', part: 'all', owner: this.#owner });
    });
  }

  exit(member: string): void {
    this.up.delete(member);
    this.#events.down(member, 1, this.now, true, 'SIGKILL');
  }

  #deliver(member: string, end: number): void {
    for (let index = this.#delivered.get(member) ?? 0; index < end && this.up.has(member); index++) {
      const isSwapped = this.#defect === 'swaps-broadcasts' && member === 'n3' && index < 2;
      const { value, ...id } = this.#broadcasts[isSwapped ? 1 - index : index] ?? {};
      if (value === undefined) return;
      const given = this.#defect === 'alters-broadcasts' && member === 'n3' ? `${value}!` : value;
      const isDropped = this.#defect === 'drops-first-broadcast' && index === 0 && member !== (id as Broadcast).origin;
      if (!isDropped)
        this.#observe(member, { kind: 'deliver', ...(id as Omit<Broadcast, 'value'>), originLife: 1, value: given });
      this.#delivered.set(member, index + 1);
    }
  }

  operate(member: string, operation: number, f: string, argument: Data): Outcome {
    const ok = (value: Data): Outcome => ({ type: 'ok', value });
    const defect = this.#defect;
    const { key, value = null, from, to = null, msg = null } = fieldsOf(argument);
    const name = String(key);
    if (this.now < this.#refusesUntil) return { type: 'fail', error: 'unavailable' };
    switch (f) {
      case 'members':
        return ok({ alive: [...this.listed].sort() });
      case 'read':
        if (defect === 'invents-values' && member === 'n3') return ok({ value: 'invented' });
        return ok({ value: (defect === 'stale-reads' ? this.#previous : this.values)[name] ?? null });
      case 'cas':
        if (this.values[name] !== from && defect !== 'cas-always-succeeds') return { type: 'fail', error: 'differs' };
        return this.#write(name, to);
      case 'write':
      case 'delete':
        return this.#write(name, value);
      case 'add':
        this.numbers.push(Number(argument), ...(defect === 'invents-numbers' ? [-1 - Number(argument)] : []));
        return { type: 'ok' };
      case 'echo':
        return ok({ echo: defect === 'alters-echo' ? 'other' : argument });
      case 'generate':
        return ok({ id: defect === 'repeats-ids' ? this.#ids++ % 50 : this.#ids++ });
      case 'txn':
        return ok({ txn: (argument as Data[][]).map((each) => this.#execute(each)) });
      case 'send':
        return ok({ offset: this.#logOf(name).push(msg) - 1 });
      case 'poll':
        return ok(this.#poll(member, argument as string[]));
      case 'broadcast':
        return ok(this.#broadcast(member, operation, argument));
      default:
        return { type: 'fail', error: 'no commits', nothingToDo: true };
    }
  }

  #write(key: string, value: Data): Outcome {
    this.#previous[key] = this.values[key] ?? null;
    this.values[key] = value;
    return { type: 'ok' };
  }

  #execute([kind = null, key = null, value = null]: Data[]): Data {
    if (kind === 'w') this.#previous[`txn${key}`] = value;
    const read = this.#defect === 'reads-unwritten' ? -7 : (this.#previous[`txn${key}`] ?? null);
    return [kind, key, kind === 'w' ? value : read];
  }

  #logOf(key: string): Data[] {
    if (!this.#logs.has(key)) this.#logs.set(key, []);
    return this.#logs.get(key) ?? [];
  }

  /** Returns two messages of each log at most, so that the polls of the load leave some unread. */
  #poll(member: string, keys: readonly string[]): Data {
    const asked: Record<string, Data> = {};
    const msgs: Record<string, Data> = {};
    for (const key of keys) {
      const from = this.#positions.get(`${member} ${key}`) ?? 0;
      const kept = this.#defect === 'loses-last-messages' ? this.#logOf(key).slice(0, -1) : this.#logOf(key);
      const messages = kept.slice(from, from + 2).map((msg, index) => [from + index, msg]);
      this.#positions.set(`${member} ${key}`, from + messages.length);
      asked[key] = from;
      msgs[key] = messages;
    }
    return { asked, msgs };
  }

  #broadcast(origin: string, operation: number, value: Data): Data {
    const sequence = this.#broadcasts.push({ origin, sequence: this.#broadcasts.length + 1, value });
    this.#observe(origin, { kind: 'broadcast', operation, sequence });
    for (const member of MEMBERS) this.after(this.#timeOf('slow-broadcasts'), () => this.#deliver(member, sequence));
    return { origin, life: 1, sequence };
  }
}

export function openService(
  events: ClusterEvents,
  defect: Defect | undefined,
  workloads: readonly string[],
  declared: Declared,
): Cluster {
  const service = new Service(events, defect, declared);
  let isOver = false;
  const data = (): Record<string, Data> => ({
    ...(workloads.includes('register') && { values: { ...service.values } }),
    ...(workloads.includes('g-set') && { values: service.numbers.toSorted((a, b) => a - b) }),
  });
  const cluster: Partial<Cluster> = {
    kind: 'netns',
    now: () => service.now,
    at: (time, callback) => service.at(time, callback),
    start: (member, _life, boot) => service.after(0, () => service.start(member, boot)),
    kill: (member) => service.after(1, () => service.crash(member)),
    stop: (member) => service.after(1, () => service.exit(member)),
    setFaults: () => undefined,
    invoke: (member, operation, _channel, f, argument) =>
      service.after(1, () => {
        if (service.up.has(member))
          events.reply(member, operation, service.operate(member, operation, f, argument), service.now);
      }),
    poll: (member, round, isFull) =>
      service.after(1, () => {
        const view = { alive: [...service.listed].sort(), suspect: [], ...data() };
        if (service.up.has(member))
          events.view(member, 1, round, CHANNEL, JSON.stringify(view), isFull ? view : undefined, service.now);
      }),
    effects: () => ({}),
    finish() {
      isOver = true;
    },
    run: () => service.run(() => isOver),
  };
  return cluster as Cluster;
}
