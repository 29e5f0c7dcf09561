/** One row of the list of events. The page's script (browser/list.js) reads the same fields. */
export interface RunEvent {
  /** Since time zero. */
  readonly ms: number;
  readonly kind: EventKind;
  readonly text: string;
  /** Undefined if it is about the whole cluster. */
  readonly member?: string | undefined;
  /** `gap` stands for events that the page leaves out. */
  readonly tone?: 'warning' | 'error' | 'gap' | undefined;
  /** A log line of a kind that the healthy part of the run does not have. */
  readonly isNew?: true | undefined;
}

export const EVENT_KINDS = {
  log: 'logs',
  fault: 'faults and steps',
  process: 'starts and exits',
  view: 'changes of view',
  failure: 'failed operations',
  operation: 'successful operations',
  violation: 'violations',
} as const;

export type EventKind = keyof typeof EVENT_KINDS;

/** What the page's script gets. */
export interface ListData {
  readonly events: readonly RunEvent[];
  /** The list opens here. */
  readonly focusMs: number;
  /** The ends of the time axis. */
  readonly axisMs: readonly [from: number, until: number];
}
