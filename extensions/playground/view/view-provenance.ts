/** Explains how an observer sees a subject, by tracing the last change back through the messages to its origin. */
import { at } from '../../../reports/circle/at.ts';
import { ALIVE, DEAD, SUSPECT } from '../../../reports/circle/states.ts';
import { isByzantineAt, seconds } from './fault-labels.ts';
import type { PlaybackState } from './playback-state.ts';

export interface ProvenanceStep {
  readonly ms: number;
  readonly text: string;
  /** Index of the message involved, or -1 if there is none. */
  readonly message: number;
}

const MAX_STEPS = 14;

/** Past-tense phrases, indexed by status. */
const PAST_PHRASES = [
  (name: string) => `did not list ${name}`,
  (name: string) => `marked ${name} alive`,
  (name: string) => `suspected ${name}`,
  (name: string) => `marked ${name} dead`,
  (name: string) => `listed ${name} as left`,
] as const;

/**
 * Where the backward search continues: at the last view change of `observer` with an index below `before` and a time up
 * to `ms`.
 */
interface TraceCursor {
  readonly observer: number;
  readonly ms: number;
  readonly before: number;
}

/** Returns the index of the last change to the observer's view of `subject` at or before the cursor, or -1. */
function lastChangeOf({ run }: PlaybackState, subject: number, { observer, ms, before }: TraceCursor): number {
  for (let i = before - 1; i >= 0; i--)
    if (at(run.changedAt, i) <= ms && run.observer[i] === observer && run.subject[i] === subject) return i;
  return -1;
}

export function explainView(playback: PlaybackState, observer: number, subject: number): ProvenanceStep[] {
  const steps: ProvenanceStep[] = [];
  let cursor: TraceCursor | undefined = { observer, ms: playback.ms, before: playback.run.changedAt.length };
  while (cursor !== undefined && steps.length < MAX_STEPS) {
    const change = lastChangeOf(playback, playback.run.tracksRumor ? 0 : subject, cursor);
    if (change < 0) break;
    const isFromMessage = at(playback.run.cause, change) >= 0;
    const result: TraceResult = isFromMessage
      ? explainMessage(playback, subject, cursor, change)
      : explainLocalChange(playback, subject, cursor, change);
    if (result.step !== undefined) steps.push(result.step);
    cursor = result.next;
  }
  return steps;
}

interface TraceResult {
  readonly step?: ProvenanceStep | undefined;
  /** Undefined at the origin of the update. */
  readonly next?: TraceCursor | undefined;
}

/** Explains a view change that a message caused. */
function explainMessage(
  playback: PlaybackState,
  subject: number,
  { observer }: TraceCursor,
  change: number,
): TraceResult {
  const { run } = playback;
  const [ms, message] = [at(run.changedAt, change), at(run.cause, change)];
  const [source, sentMs] = [at(run.from, message), at(run.sent, message)];
  const [name, sender] = [playback.name(observer), playback.name(source)];
  const kind = run.kinds[at(run.kind, message)];
  const next: TraceCursor = { observer: source, ms: sentMs, before: change };
  const step = (text: string): ProvenanceStep => ({ ms, message, text });
  if (run.tracksRumor) return { step: step(`${sender} sent it to ${name}.`), next };
  if (source === subject) return { step: step(`${name} received a message directly from ${sender} (${kind}).`) };
  if (isByzantineAt(run, source, sentMs)) return { step: step(`${sender} sent a false update to ${name} (${kind}).`) };
  const senderChange = lastChangeOf(playback, subject, next);
  if (senderChange >= 0 && run.state[senderChange] === run.state[change])
    return { step: step(`${sender} sent the update to ${name} (${kind}).`), next };
  return { step: step(`${name} updated its view after a message from ${sender} (${kind}).`) };
}

/** Explains a view change that the member made locally, such as after a timeout. */
function explainLocalChange(
  playback: PlaybackState,
  subject: number,
  { observer }: TraceCursor,
  change: number,
): TraceResult {
  const { run } = playback;
  const [ms, state] = [at(run.changedAt, change), at(run.state, change)];
  const name = playback.name(observer);
  if (run.tracksRumor) return { step: { ms, message: -1, text: `${name} is the origin.` } };
  const subjectName = playback.name(subject);
  const earlier = lastChangeOf(playback, subject, { observer, ms, before: change });
  // A recording without messages shows when the view changed, but not why.
  if (run.sent.length === 0) {
    const step = { ms, message: -1, text: `From then on ${name} ${at(PAST_PHRASES, state)(subjectName)}.` };
    return state === ALIVE || earlier < 0 ? { step } : { step, next: { observer, ms, before: change } };
  }
  if (state === DEAD && run.state[earlier] === SUSPECT) {
    const sinceMs = at(run.changedAt, earlier);
    const text = `${name} had suspected ${subjectName} for ${seconds(ms - sinceMs)} without a refutation, so it marked ${subjectName} dead.`;
    return { step: { ms, message: -1, text }, next: { observer, ms: sinceMs, before: earlier + 1 } };
  }
  return state === SUSPECT ? { step: explainSuspicion(playback, observer, subject, ms) } : {};
}

/** Returns the index of the last message from `from` to `to` (of `kind`, if given) sent by `ms`, or -1. */
function lastMessage({ run }: PlaybackState, ms: number, from: number, to: number, kind?: number): number {
  for (let i = run.sent.length - 1; i >= 0; i--) {
    if (run.from[i] !== from || run.to[i] !== to || at(run.sent, i) > ms) continue;
    if (kind === undefined || run.kind[i] === kind) return i;
  }
  return -1;
}

/** Explains a suspicion by the ping that was not acknowledged. */
function explainSuspicion(playback: PlaybackState, observer: number, subject: number, ms: number): ProvenanceStep {
  const { run } = playback;
  const [name, subjectName] = [playback.name(observer), playback.name(subject)];
  const message = lastMessage(playback, ms, observer, subject, run.kinds.indexOf('ping'));
  if (message < 0) return { ms, message, text: `${name} suspected ${subjectName}.` };
  const pingOutcome = Number.isNaN(at(run.arrived, message))
    ? 'The ping never arrived'
    : 'The ping arrived, but the ack timed out';
  const text = `${name} pinged ${subjectName}. ${pingOutcome}, so ${name} suspected ${subjectName} at ${seconds(ms, 2)}.`;
  return { ms: at(run.sent, message), message, text };
}

/**
 * Returns when `observer` last sent to `subject`, if known. A member that is marked dead may never be contacted again.
 */
export function lastContactMs(playback: PlaybackState, observer: number, subject: number): number | undefined {
  return playback.run.sent[lastMessage(playback, playback.ms, observer, subject)];
}
