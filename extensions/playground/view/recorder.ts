/**
 * Turns history lines and the simulator's messages into a columnar recording that can be played forwards and backwards.
 */
import type { HistoryLine, MemberLine, ObserveLine } from '../../../domain/model/history.ts';
import { at } from '../../../reports/circle/at.ts';
import { ALIVE, DOWN, PAUSED, RUNNING, STATES, UNKNOWN } from '../../../reports/circle/states.ts';
import type { RecordingColumns, StateTransition } from './recording.ts';
import { PlaybackTally } from './tally.ts';

/** A message that a member has sent. `time` is in ns. */
interface RecordedSend {
  readonly from: string;
  readonly to: string;
  readonly kind: string;
  readonly stream: boolean;
  readonly time: number;
}

interface RecorderOptions {
  /** Records which members have a rumor or a write, instead of membership views. */
  readonly tracksRumor: boolean;
  /** As in the plan: the members know each other from the start, which no history line records. */
  readonly hasFormed?: boolean | undefined;
  /** Message kinds whose indexes are already assigned, by an earlier recording. */
  readonly kinds?: readonly string[];
}

/** How long playback continues after the last change. */
const TAIL_MS = { views: 1500, rumor: 200 } as const;

/**
 * Caps the recording at this multiple of the load's duration, because members that never converge are polled for a long
 * time.
 */
const MAX_LOAD_MULTIPLE = 2;

/** Returns an id for the broadcast or write that a line delivers, or undefined for other lines. */
export function itemIdOf(line: ObserveLine): string | undefined {
  if (line.kind === 'deliver') return [line.channel, line.origin, line.originLife, line.sequence].join();
  return line.kind === 'apply' ? [line.channel, line.key, line.version].join() : undefined;
}

export class Recorder {
  readonly #indexes: ReadonlyMap<string, number>;
  readonly #members: readonly string[];
  readonly #tracksRumor: boolean;
  readonly #hasFormed: boolean;
  readonly #width: number;
  readonly #tally: PlaybackTally;
  readonly #messages = {
    sent: [] as number[],
    arrived: [] as number[],
    from: [] as number[],
    to: [] as number[],
    kind: [] as number[],
  };
  readonly #kinds: string[];
  /** Indexes of stream messages, which may have waited for a connection. */
  readonly #streams = new Set<number>();
  readonly #changes = {
    changedAt: [] as number[],
    observer: [] as number[],
    subject: [] as number[],
    state: [] as number[],
    was: [] as number[],
    cause: [] as number[],
  };
  readonly #truth: StateTransition[] = [];
  readonly #views: Uint8Array;
  readonly #realStates: Uint8Array;
  readonly #life: Uint16Array;
  /** The most recently delivered message. */
  #lastDelivery = { index: -1, ns: -1, to: -1 };
  /** The protocol or broadcast being tracked. A run can have several, and the first one to appear is used. */
  #trackedId: string | undefined;
  #itemKind: RecordingColumns['itemKind'];
  /** Set in the final phase, when the run itself stops the members. */
  #isOver = false;

  constructor(members: readonly string[], { tracksRumor, hasFormed = false, kinds = [] }: RecorderOptions) {
    this.#kinds = [...kinds];
    this.#hasFormed = hasFormed;
    this.#members = members;
    this.#indexes = new Map(members.map((name, index) => [name, index]));
    this.#tracksRumor = tracksRumor;
    this.#width = tracksRumor ? 1 : members.length;
    this.#tally = new PlaybackTally(members, tracksRumor);
    this.#views = new Uint8Array(members.length * this.#width);
    this.#realStates = new Uint8Array(members.length);
    this.#life = new Uint16Array(members.length);
  }

  sent(message: RecordedSend): void {
    const { sent, arrived, from, to, kind } = this.#messages;
    let index = this.#kinds.indexOf(message.kind);
    if (index < 0) index = this.#kinds.push(message.kind) - 1;
    if (message.stream) this.#streams.add(sent.length);
    kind.push(index);
    sent.push(message.time / 1e6);
    arrived.push(Number.NaN);
    from.push(this.#indexOf(message.from));
    to.push(this.#indexOf(message.to));
  }

  delivered(index: number, ns: number): void {
    const { arrived, to } = this.#messages;
    // Attribute whatever the receiver observes at exactly this time to this message.
    this.#lastDelivery = { index, ns, to: at(to, index) };
    if (Number.isNaN(arrived[index])) arrived[index] = ns / 1e6;
  }

  line(line: HistoryLine): void {
    if (line.type === 'phase' && line.phase === 'final') this.#isOver = true;
    else if (line.type === 'member') this.#onMemberEvent(line);
    else if (line.type === 'observe') {
      const observer = this.#indexOf(line.member);
      const cause =
        line.time === this.#lastDelivery.ns && observer === this.#lastDelivery.to ? this.#lastDelivery.index : -1;
      if (this.#tracksRumor) {
        const id = itemIdOf(line);
        if (id === undefined || !this.#isTracked(id)) return;
        this.#itemKind = line.kind === 'apply' ? 'write' : 'rumor';
        this.#setStatus(line.time / 1e6, observer, 0, ALIVE, cause);
      } else if ((line.kind === 'status' || line.kind === 'recall') && this.#isTracked(line.channel)) {
        this.#setStatus(line.time / 1e6, observer, this.#indexOf(line.subject), STATES.indexOf(line.status), cause);
      }
    }
  }

  /** Returns a member's index, or -1 if the plan has no such member. */
  #indexOf(member: string): number {
    return this.#indexes.get(member) ?? -1;
  }

  #isTracked(id: string): boolean {
    this.#trackedId ??= id;
    return id === this.#trackedId;
  }

  #onMemberEvent({ time, member, event, life }: MemberLine): void {
    const [ms, observer] = [time / 1e6, this.#indexOf(member)];
    if (observer < 0) return;
    if (event === 'up') {
      // A member that restarts without its state (a new life) has an empty view.
      if (at(this.#life, observer) !== 0 && at(this.#life, observer) !== life) this.#setFullView(ms, observer, UNKNOWN);
      this.#life[observer] = life;
      this.#setRealState(ms, observer, RUNNING);
      if (this.#hasFormed && life === 1) this.#setFullView(ms, observer, ALIVE);
    } else if (event === 'pause') this.#setRealState(ms, observer, PAUSED);
    else if (event === 'resume') this.#setRealState(ms, observer, RUNNING);
    else if (event === 'crash' || (event === 'stop' && !this.#isOver)) {
      this.#setRealState(ms, observer, DOWN);
      // A member that is down has no view. Rumors are kept, because a restart restores them with its state.
      if (!this.#tracksRumor) this.#setFullView(ms, observer, UNKNOWN);
    }
  }

  #setFullView(ms: number, observer: number, state: number): void {
    for (let subject = 0; subject < this.#width; subject++) this.#setStatus(ms, observer, subject, state, -1);
  }

  #setStatus(ms: number, observer: number, subject: number, next: number, cause: number): void {
    if (observer < 0 || subject < 0) return;
    const cell = observer * this.#width + subject;
    const before = at(this.#views, cell);
    if (before === next) return;
    this.#views[cell] = next;
    const changes = this.#changes;
    changes.changedAt.push(ms);
    changes.observer.push(observer);
    changes.subject.push(subject);
    changes.state.push(next);
    changes.was.push(before);
    changes.cause.push(cause);
    if (this.#tracksRumor) this.#tally.onRumor(ms, observer, next === ALIVE);
    else if (observer !== subject) this.#tally.onViewChange(ms, observer, subject, before, next);
  }

  #setRealState(ms: number, member: number, now: number): void {
    const was = at(this.#realStates, member);
    if (was === now) return;
    this.#truth.push({ ms, member, next: now, previous: was });
    this.#realStates[member] = now;
    this.#tally.onStateChange(ms, member, now);
  }

  /**
   * Returns the recorded columns, lasting at least `minEndMs`. A delayed stream message is drawn for at most
   * `flightMs`.
   */
  columns(loadMs: number, flightMs: number, minEndMs = 0): RecordingColumns {
    const { sent, arrived, from, to, kind } = this.#messages;
    const { changedAt, observer, subject, state, was, cause } = this.#changes;
    for (const index of this.#streams) sent[index] = Math.max(at(sent, index), (arrived[index] || 0) - flightMs);
    const flights = Uint32Array.from(sent.keys());
    if (this.#streams.size > 0) flights.sort((a, b) => at(sent, a) - at(sent, b));
    const causedStatus = new Uint8Array(sent.length);
    cause.forEach((message, change) => {
      if (message >= 0) causedStatus[message] = Math.max(at(causedStatus, message), at(state, change));
    });
    const lastMs = Math.min(Math.max(loadMs, changedAt.at(-1) ?? 0), loadMs * MAX_LOAD_MULTIPLE);
    const endMs = Math.max(minEndMs, lastMs + TAIL_MS[this.#tracksRumor ? 'rumor' : 'views']);
    const n = this.#members.length;
    const maxCount = this.#tracksRumor ? n : n * (n - 1);
    return {
      kinds: this.#kinds,
      sent: Float64Array.from(sent),
      arrived: Float64Array.from(arrived),
      from: Uint16Array.from(from),
      to: Uint16Array.from(to),
      kind: Uint8Array.from(kind),
      causedStatus,
      sendOrder: flights,
      changedAt: Float64Array.from(changedAt),
      observer: Uint16Array.from(observer),
      subject: Uint16Array.from(subject),
      state: Uint8Array.from(state),
      previous: Uint8Array.from(was),
      cause: Int32Array.from(cause),
      truth: this.#truth,
      curves: this.#tally.curves(endMs, maxCount),
      moments: this.#tally.moments,
      itemKind: this.#itemKind,
      maxCount,
      endMs,
    };
  }
}
