/**
 * An oracle for membership views. It imports nothing, and is naive on purpose: it copies the whole state of the cluster
 * at each change, and searches these copies. It follows the manual, for one group of correct members.
 */

type Links = readonly { readonly from: readonly string[]; readonly to: readonly string[] }[];

interface Fault {
  readonly id: string;
  readonly type: string;
  readonly targets?: readonly string[] | undefined;
  readonly cuts?: Links | undefined;
  readonly links?: Links | 'all' | undefined;
  readonly transport?: string | undefined;
  readonly restart?: string | undefined;
  readonly rejoin?: boolean | undefined;
  readonly probability?: number | undefined;
}

interface Step {
  readonly faults?: readonly string[];
  readonly select?: { readonly direction?: string };
  readonly branches?: readonly (readonly Step[])[];
}

interface StoredPlan {
  readonly members: readonly { readonly name: string }[];
  readonly faults: readonly Fault[];
  readonly steps?: readonly Step[];
}

interface Line {
  readonly type: string;
  readonly time: number;
  readonly event: string;
  readonly kind: string;
  readonly phase: string;
  readonly fault: string;
  readonly channel: string;
  readonly member: string;
  readonly life: number;
  readonly subject: string;
  readonly subjectLife: number;
  readonly status: string;
  readonly incarnation: number;
  readonly targets?: readonly string[];
  readonly links?: Links;
}

/** The cluster from one change to the next. */
interface State {
  readonly ms: number;
  untilMs: number;
  readonly faults: readonly Fault[];
  /** The life of each member that has a process. */
  readonly lives: ReadonlyMap<string, number>;
  readonly paused: ReadonlySet<string>;
  /** Members that are down, and come up later. */
  readonly awaited: ReadonlySet<string>;
  /** By `OBSERVER SUBJECT`. */
  readonly entries: ReadonlyMap<string, Pick<Line, 'status' | 'subjectLife' | 'incarnation'>>;
  /** The incarnation of each process's last refutation. */
  readonly refuted: ReadonlyMap<string, number>;
}

/** A time that began at `atMs`. If it was cut short, `ms` is a lower bound. */
export interface Time {
  readonly metric: 'views_convergence_ms' | 'detection_ms' | 'partition_detection_ms';
  readonly atMs: number;
  readonly ms: number;
  readonly isCutShort: boolean;
  readonly about: string;
}

export interface Bounds {
  readonly detectionMs?: number | undefined;
  readonly convergenceMs?: number | undefined;
}

/** An interval in which one entry of one view is due, and nothing restarts its bound. */
export interface Duty {
  readonly observer: string;
  readonly subject: string;
  readonly truth: 'running' | 'down' | 'cut off';
  readonly fromMs: number;
  untilMs: number;
  readonly boundMs: number;
  /** The longest time for which the entry was wrong without a break, and when that ended. */
  wrongMs: number;
  wrongUntilMs: number;
}

const CRASHES = ['kill', 'host-failure'];
const OF_PROCESSES = [...CRASHES, 'pause', 'restart', 'leave', 'replace'];
/** While another fault lasts, only a relapse this soon after a heal belongs to its recovery. */
const RELAPSE_MS = 750;
/** A member may be heard this long before it is seen to be back. */
const RETURN_MS = 1000;

const isPermanent = ({ type, restart, rejoin }: Fault): boolean =>
  type === 'add' || type === 'remove' || restart === 'never' || rejoin === false;
const isBlocking = (fault: Fault): boolean =>
  fault.type === 'partition' || (OF_PROCESSES.includes(fault.type) && !isPermanent(fault));
const changesTruth = (fault: Fault): boolean => isBlocking(fault) || isPermanent(fault);
const has = (links: Fault['links'], a: string, b: string): boolean =>
  links === 'all' || (links ?? []).some(({ from, to }) => from.includes(a) && to.includes(b));
const cutsEitherWay = ({ cuts }: Fault, a: string, b: string): boolean => has(cuts, a, b) || has(cuts, b, a);
const flatSteps = (steps: readonly Step[] = []): Step[] =>
  steps.flatMap((step) => (step.branches ? step.branches.flatMap(flatSteps) : step));

const isRunning = (state: State, member: string): boolean => state.lives.has(member) && !state.paused.has(member);

function isListed({ entries }: State, observer: string, subject: string): boolean {
  const status = entries.get(`${observer} ${subject}`)?.status;
  return status === 'alive' || status === 'suspect';
}

function isRight(state: State, observer: string, subject: string): boolean {
  const life = state.lives.get(subject);
  if (life === undefined) return !isListed(state, observer, subject);
  const entry = state.entries.get(`${observer} ${subject}`);
  return entry?.status === 'alive' && (entry.subjectLife === 0 || entry.subjectLife === life);
}

/** A recovery also waits until each refutation has reached all views. */
const isCurrent = (state: State, observer: string, subject: string): boolean =>
  isRight(state, observer, subject) &&
  (state.entries.get(`${observer} ${subject}`)?.incarnation ?? 0) >= (state.refuted.get(subject) ?? 0);

function reachedFrom(start: string, members: readonly string[], isLinked: (a: string, b: string) => boolean) {
  const reached = new Set([start]);
  for (const a of reached) for (const b of members) if (isLinked(a, b)) reached.add(b);
  return reached;
}

function statesOf(plan: StoredPlan, history: readonly Line[], channel: string): State[] {
  const sorted = history.filter(({ type }) => type !== 'environment').sort((a, b) => a.time - b.time);
  const last = sorted.findIndex(({ type, phase }) => type === 'phase' && phase === 'final');
  const lines = last < 0 ? sorted : sorted.slice(0, last + 1);
  const faults = new Map<string, Fault>();
  const lives = new Map<string, number>();
  const entries = new Map<string, Line>();
  const refuted = new Map<string, number>();
  const paused = new Set<string>();
  const awaited = new Set<string>();
  const states: State[] = [];
  for (const [index, line] of lines.entries()) {
    const { type, event, kind, member } = line;
    if (type === 'fault' && event === 'start') {
      const planned = plan.faults.find(({ id }) => id === line.fault) as Fault;
      const links = line.links && { [planned.cuts ? 'cuts' : 'links']: line.links };
      faults.set(line.fault, { ...planned, targets: line.targets ?? planned.targets, ...links });
    } else if (type === 'fault') faults.delete(line.fault);
    else if (type === 'member' && event === 'up') {
      lives.set(member, line.life);
      awaited.delete(member);
    } else if (type === 'member' && (event === 'crash' || event === 'stop')) {
      lives.delete(member);
      refuted.delete(member);
      paused.delete(member);
      for (const pair of entries.keys()) if (pair.startsWith(`${member} `)) entries.delete(pair);
      if (lines.slice(index).some((later) => later.member === member && later.event === 'up')) awaited.add(member);
    } else if (type === 'member' && event === 'pause') paused.add(member);
    else if (type === 'member' && event === 'resume') paused.delete(member);
    else if (line.channel === channel && (kind === 'status' || kind === 'recall'))
      entries.set(`${member} ${line.subject}`, line);
    else if (line.channel === channel && kind === 'forget') entries.delete(`${member} ${line.subject}`);
    else if (line.channel === channel && kind === 'refute') refuted.set(member, line.incarnation);
    else continue;
    const ms = line.time / 1e6;
    const previous = states.at(-1);
    if (previous !== undefined) previous.untilMs = ms;
    states.push({
      ms,
      untilMs: (lines.at(-1) as Line).time / 1e6,
      faults: [...faults.values()],
      lives: new Map(lives),
      paused: new Set(paused),
      awaited: new Set(awaited),
      entries: new Map(entries),
      refuted: new Map(refuted),
    });
  }
  return states;
}

/** Returns the longest prefix in which `holds`. */
function during(states: readonly State[], holds: (state: State) => boolean): readonly State[] {
  const end = states.findIndex((state) => !holds(state));
  return end < 0 ? states : states.slice(0, end);
}

/** Times the last of these states in which something is wrong. A relapse counts only if it begins by `relapseMs`. */
function lastWrong(states: readonly State[], isWrong: (state: State) => boolean, relapseMs: number) {
  const atMs = (states[0] as State).ms;
  const isLateRelapse = (state: State, index: number): boolean =>
    index > 0 && state.ms >= relapseMs && isWrong(state) && !isWrong(states[index - 1] as State);
  const end = states.findIndex(isLateRelapse);
  const last = states.slice(0, end < 0 ? undefined : end).findLast(isWrong);
  return { atMs, ms: (last?.untilMs ?? atMs) - atMs, isCutShort: last === states.at(-1) };
}

export class Oracle {
  readonly #plan: StoredPlan;
  readonly #members: readonly string[];
  readonly #states: readonly State[];
  readonly #confirmations: readonly Line[];

  /** Takes the parsed plan.json and history.jsonl. */
  constructor(plan: object, history: readonly object[], channel: string) {
    this.#plan = plan as StoredPlan;
    this.#members = this.#plan.members.map(({ name }) => name);
    this.#states = statesOf(this.#plan, history as Line[], channel);
    this.#confirmations = (history as Line[]).filter(({ type }) => type === 'applied');
  }

  /** Returns the time of views after each heal, and that of each observer to detect each crash and partition. */
  times(): Time[] {
    return this.#states.flatMap((state, index) => {
      const before = this.#states[index - 1]?.faults ?? [];
      const begun = state.faults.find((fault) => !before.includes(fault));
      const ended = before.find((fault) => !state.faults.includes(fault));
      const later = this.#states.slice(index);
      if (begun !== undefined) return this.#detections(begun, later).map(this.#fromConfirmation(begun, 'start'));
      if (ended === undefined || isPermanent(ended) || state.faults.some(isBlocking)) return [];
      return this.#fromConfirmation(ended, 'end')(this.#recovery(ended, later));
    });
  }

  /** Cutting or healing real links takes a moment, which is not the service's. */
  #fromConfirmation({ id }: Fault, event: 'start' | 'end'): (time: Time) => Time {
    const line = this.#confirmations.findLast((each) => each.fault === id && each.event === event);
    return (time) => (line ? { ...time, ms: Math.max(0, time.atMs + time.ms - line.time / 1e6) } : time);
  }

  #recovery(ended: Fault, states: readonly State[]): Time {
    const { faults: left, ms } = states[0] as State;
    const healed = during(states, ({ faults }) =>
      faults.every((fault) => left.includes(fault) || !changesTruth(fault)),
    );
    // A fault that begins at the very instant of the heal is one that lasts, and not the next one.
    const active = (during(healed, (state) => state.ms === ms).at(-1) as State).faults;
    const isNew = (fault: Fault): boolean => !active.includes(fault);
    const nextFaultMs = states.find((state) => state.ms > ms && state.faults.some(isNew))?.ms ?? Infinity;
    const isWrong = (state: State): boolean =>
      state.awaited.size > 0 || this.#pairs().some(([a, b]) => state.lives.has(a) && !isCurrent(state, a, b));
    const relapseMs = Math.min(nextFaultMs, active.every(isPermanent) ? Infinity : ms + RELAPSE_MS);
    return { metric: 'views_convergence_ms', ...lastWrong(healed, isWrong, relapseMs), about: `after ${ended.id}` };
  }

  #detections(fault: Fault, states: readonly State[]): Time[] {
    // Members may still hear each other over the other transport.
    if (fault.transport !== undefined) return [];
    const first = states[0] as State;
    const isCrash = CRASHES.includes(fault.type);
    const isCut = (a: string, b: string): boolean => has(fault.cuts, a, b);
    const select = flatSteps(this.#plan.steps).find(({ faults }) => faults?.includes(fault.id))?.select;
    const victims = (select && fault.cuts?.[0]?.[select.direction === 'in' ? 'to' : 'from']) ?? [];
    return this.#pairs().flatMap(([observer, subject]): Time | [] => {
      const isHit = isCrash
        ? fault.targets?.includes(subject) && first.lives.has(subject)
        : !victims.includes(observer) && !reachedFrom(subject, this.#members, (a, b) => !isCut(a, b)).has(observer);
      if (!isHit || !isListed(first, observer, subject)) return [];
      const exit = states.find((state) => !state.lives.has(subject))?.ms ?? Infinity;
      const gone = during(states, (state) =>
        isCrash ? state.ms <= exit || !state.lives.has(subject) : state.faults.includes(fault),
      );
      const isUndisturbed = (state: State): boolean =>
        isRunning(state, observer) &&
        !(isCrash && state.faults.some((other) => cutsEitherWay(other, observer, subject)));
      const watched = during(gone, isUndisturbed);
      if (watched.length === 0) return [];
      const relapseMs = (gone.at(-1) as State).untilMs - RETURN_MS;
      const time = lastWrong(watched, (state) => isListed(state, observer, subject), relapseMs);
      if (time.isCutShort && watched.length < gone.length) return [];
      const about = `${observer} of ${subject} in ${fault.id}`;
      if (isCrash) return { metric: 'detection_ms', ...time, about };
      // The clock of a member that is down has run since then. Other absences must have ended by its start.
      const earlier = this.#states.slice(0, this.#states.indexOf(first) + 1);
      const start = earlier[earlier.findLastIndex(({ lives }) => lives.has(subject)) + 1] ?? first;
      const wasAbsent = (state: State): boolean =>
        state.paused.has(subject) ||
        state.faults.some((other) => other !== fault && cutsEitherWay(other, observer, subject));
      if (earlier.slice(earlier.indexOf(start)).some(wasAbsent)) return [];
      return { metric: 'partition_detection_ms', ...time, ms: time.ms + first.ms - start.ms, about };
    });
  }

  /** Returns each interval in which an entry is due. It is overdue if `wrongMs` exceeds `boundMs`. */
  duties(bounds: Bounds): Duty[] {
    return this.#pairs().flatMap(([observer, subject]) => {
      const duties: Duty[] = [];
      let duty: Duty | undefined;
      let wrongSinceMs: number | undefined;
      for (const state of this.#states) {
        const due = this.#due(state, observer, subject, bounds);
        if (due?.truth !== duty?.truth || due?.boundMs !== duty?.boundMs) {
          duty = due && { observer, subject, ...due, fromMs: state.ms, untilMs: 0, wrongMs: 0, wrongUntilMs: 0 };
          wrongSinceMs = undefined;
          if (duty !== undefined) duties.push(duty);
        }
        if (duty === undefined || due === undefined) continue;
        duty.untilMs = state.untilMs;
        const isWrong =
          due.truth === 'cut off'
            ? state.entries.get(`${observer} ${subject}`)?.status === 'alive'
            : !isRight(state, observer, subject);
        wrongSinceMs = isWrong ? (wrongSinceMs ?? state.ms) : undefined;
        const wrongMs = state.untilMs - (wrongSinceMs ?? state.untilMs);
        if (wrongMs > duty.wrongMs) Object.assign(duty, { wrongMs, wrongUntilMs: state.untilMs });
      }
      return duties;
    });
  }

  /** Returns what the observer has to say of the subject, and within what time. Undefined if anything is excused. */
  #due(state: State, observer: string, subject: string, bounds: Bounds): Pick<Duty, 'truth' | 'boundMs'> | undefined {
    const { faults } = state;
    const isLossy = (fault: Fault): boolean => fault.type === 'loss' && (fault.probability ?? 1) <= 0.01;
    const isKnown = (fault: Fault): boolean =>
      isLossy(fault) || (['partition', 'pause', ...CRASHES].includes(fault.type) && fault.transport === undefined);
    if (!isRunning(state, observer) || state.paused.has(subject) || !faults.every(isKnown)) return undefined;
    const isCut = (a: string, b: string): boolean => faults.some(({ cuts }) => has(cuts, a, b));
    const side = reachedFrom(observer, this.#members, (a, b) => isRunning(state, b) && !(isCut(a, b) && isCut(b, a)));
    const isClean = [...side].every((a) => [...side].every((b) => a === b || !isCut(a, b)));
    if (!isClean || 2 * side.size <= this.#members.length) return undefined;
    const lost = this.#members.filter((member) => !side.has(member));
    const isPartitioned = faults.some(({ cuts }) => cuts !== undefined);
    const due = (truth: Duty['truth'], ms: number | undefined, factor: number) => {
      if (ms === undefined) return undefined;
      return { truth, boundMs: factor * (faults.some(isLossy) ? Math.max(3 * ms, ms + 1400) : ms) };
    };
    if (side.has(subject)) {
      if (lost.length === 0) return due('running', bounds.convergenceMs, 1);
      const hasSeed = (member: string): boolean => side.has(this.#members.find((other) => other !== member) as string);
      const haveMet = state.entries.has(`${observer} ${subject}`) && state.entries.has(`${subject} ${observer}`);
      return haveMet && hasSeed(observer) && hasSeed(subject) ? due('running', bounds.convergenceMs, 2) : undefined;
    }
    if (state.paused.size > 0) return undefined;
    if (state.lives.has(subject)) return due('cut off', bounds.detectionMs, lost.length);
    return isPartitioned ? undefined : due('down', bounds.detectionMs, 1);
  }

  #pairs(): (readonly [observer: string, subject: string])[] {
    return this.#members.flatMap((a) => this.#members.flatMap((b) => (a === b ? [] : [[a, b] as const])));
  }
}
