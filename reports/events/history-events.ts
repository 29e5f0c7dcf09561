/** Collects the events of a history. Of a kind that has too many, it keeps the first and the last. */
import type { CompletionLine, HistoryLine, InvokeLine, ObserveLine } from '../../domain/model/history.ts';
import type { Plan } from '../../domain/model/plan.ts';
import { describeStep, singleSteps, stepKey } from '../../domain/model/plans/steps.ts';
import { formatDuration, names, plural } from '../../util/format.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import { shorten } from '../html.ts';
import { describeFault } from '../report-model.ts';
import type { EventKind, RunEvent } from './event.ts';

const KEPT_AT_EACH_END = 20_000;
const [MAX_ITEMS, MAX_TEXT_LENGTH] = [4, 300];

const PHASES = { load: 'the load begins', heal: 'the load ends, and the faults are healed', final: 'final reads' };
const MEMBER_EVENTS = {
  up: 'is up',
  crash: 'crashed',
  stop: 'stopped',
  pause: 'is paused',
  resume: 'is resumed',
  leave: 'is told to leave',
  terminate: 'is told to shut down',
  ready: 'is ready',
  unready: 'is no longer ready',
};

/** Most events are dropped, so their texts are made only when they are needed. */
export interface LazyEvent extends Omit<RunEvent, 'text'> {
  text(): string;
}

export class HistoryEvents {
  readonly #plan: Plan;
  readonly #kinds = new Map<EventKind, { readonly kept: LazyEvent[]; count: number }>();
  readonly #pending = new Map<number, InvokeLine>();
  readonly #faults;
  readonly #steps;

  constructor(plan: Plan) {
    this.#plan = plan;
    this.#faults = new Map(plan.faults.map((fault) => [fault.id, fault]));
    this.#steps = new Map(singleSteps(plan.steps ?? []).map((step) => [stepKey(step.type, step), step]));
  }

  line(line: HistoryLine): void {
    if (line.type === 'invoke') this.#pending.set(line.op, line);
    else if (line.type === 'ok' || line.type === 'fail' || line.type === 'info') this.#complete(line);
    else if (line.type === 'observe') this.#observe(line);
    else if (line.type === 'phase') this.#add('fault', line.time, undefined, () => PHASES[line.phase]);
    else if (line.type === 'fault') {
      const fault = line.event === 'start' ? this.#faults.get(line.fault) : undefined;
      const text = () => `${line.fault} ${line.event}s${fault ? `: ${describeFault(fault)}` : ''}`;
      this.#add('fault', line.time, undefined, text);
    } else if (line.type === 'step') {
      const step = this.#steps.get(stepKey(line.kind, line));
      // The start of the next step shows the end of most.
      if (step === undefined || (line.event === 'end' && line.kind !== 'check')) return;
      const outcome = { start: 'begins', end: 'passed', timeout: 'gave up', abort: 'was aborted' }[line.event];
      const text = () => `${describeStep(step)} ${outcome}${line.reason ? `: ${line.reason}` : ''}`;
      this.#add('fault', line.time, undefined, text, line.reason ? 'warning' : undefined);
    } else if (line.type === 'member' || line.type === 'non-member') {
      const what = line.event === 'start' ? 'is launched' : MEMBER_EVENTS[line.event];
      const reason = line.event === 'crash' && line.reason ? `: ${line.reason}` : '';
      const text = () => `${what}${line.address ? ` at ${line.address}` : ''}${reason}`;
      const member = line.type === 'member' ? line.member : line.name;
      this.#add('process', line.time, member, text, line.event === 'crash' ? 'warning' : undefined);
    } else if (line.type === 'process') {
      const add = (time: number, text: string, tone?: RunEvent['tone']) =>
        this.#add('process', time, line.member, () => text, tone);
      if (line.event === 'start') add(line.time, 'is launched');
      else if (line.event === 'responsive') add(line.time, 'responds again');
      else if (line.event === 'unresponsive') add(line.since, 'is running, and stops responding', 'error');
      else if (line.event === 'error')
        add(line.since, `${line.call} fails ${plural(line.count, 'time')}: ${line.error}`, 'warning');
    }
  }

  /** Returns the events of each kind by time, and how many there were. */
  end(): Map<EventKind, { readonly events: readonly LazyEvent[]; readonly count: number }> {
    for (const invoked of this.#pending.values())
      this.#add('failure', invoked.time, invoked.member, () => `${callOf(invoked)} never completed`, 'warning');
    this.#pending.clear();
    return new Map(
      [...this.#kinds].map(([kind, { kept, count }]) => [
        kind,
        { events: kept.toSorted((a, b) => a.ms - b.ms), count },
      ]),
    );
  }

  #complete({ type, op, time, member, value, error }: CompletionLine): void {
    const invoked = this.#pending.get(op);
    if (invoked === undefined) return;
    this.#pending.delete(op);
    // A result can be large, and must not stay in memory.
    const result = error ?? (value === undefined || value === null ? '' : preview(value));
    const took = (time - invoked.time) / NS_PER_MS;
    const text = () => `${callOf(invoked)}: ${type} after ${formatDuration(took)}${result && `: ${result}`}`;
    this.#add(type === 'ok' ? 'operation' : 'failure', time, member, text, type === 'ok' ? undefined : 'warning');
  }

  #observe(line: ObserveLine): void {
    if (line.kind !== 'status' && line.kind !== 'forget' && line.kind !== 'roles' && line.kind !== 'refute') return;
    const protocol = this.#plan.channels.length > 1 ? ` (${line.channel})` : '';
    this.#add('view', line.time, line.member, () => `${describeChange(line)}${protocol}`);
  }

  #add(kind: EventKind, ns: number, member: string | undefined, text: () => string, tone?: RunEvent['tone']): void {
    const all = this.#kinds.getOrInsertComputed(kind, () => ({ kept: [], count: 0 }));
    const index = all.count++;
    const slot = index < KEPT_AT_EACH_END ? index : KEPT_AT_EACH_END + (index % KEPT_AT_EACH_END);
    all.kept[slot] = { ms: ns / NS_PER_MS, kind, member, tone, text: () => shorten(text(), MAX_TEXT_LENGTH) };
  }
}

function describeChange(line: Extract<ObserveLine, { kind: 'status' | 'forget' | 'roles' | 'refute' }>): string {
  if (line.kind === 'forget') return `no longer lists ${line.subject}`;
  if (line.kind === 'roles') return line.roles.length === 0 ? 'has no role' : `is ${names(line.roles)}`;
  if (line.kind === 'refute') return `refutes that it is ${line.against}, with incarnation ${line.incarnation}`;
  return `lists ${line.subject} as ${line.status}${line.incarnation > 0 ? `, incarnation ${line.incarnation}` : ''}`;
}

const callOf = ({ f, value }: InvokeLine): string => (value === null ? f : `${f} ${preview(value)}`);

/** Shows the first few items of the first two levels. */
function preview(value: unknown, depth = 0): string {
  if (typeof value === 'string') return JSON.stringify(shorten(value, 60));
  if (typeof value !== 'object' || value === null) return String(value);
  const keys = Array.isArray(value) ? undefined : Object.keys(value);
  const { length } = keys ?? (value as unknown[]);
  const items = Array.from({ length: depth > 1 ? 0 : Math.min(length, MAX_ITEMS) }, (_, index) => {
    const item = preview(Reflect.get(value, keys?.[index] ?? index), depth + 1);
    return keys === undefined ? item : `${keys[index]}: ${item}`;
  });
  const text = [...items, ...(length > items.length ? [`${length - items.length} more`] : [])].join(', ');
  return keys === undefined ? `[${text}]` : `{${text}}`;
}
