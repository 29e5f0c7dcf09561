/** What a history holds for the property `return-to-idle`. */

export const RETURN_TO_IDLE = 'return-to-idle';

export type Counts = { readonly [name: string]: number };

/** The goroutines that one function has created. */
export type GoroutineGroup = {
  readonly creator: string;
  /** By wait reason. */
  readonly waiting: Counts;
  /** At how many different times they were started. A pool of workers is started at once. */
  readonly starts: number;
};

/** Goroutines with one stack that wait for a mutex. */
export type LockWait = {
  /** The names of the functions, from the one that locks outwards. */
  readonly stack: readonly string[];
  readonly reason: string;
  readonly count: number;
  /** The longest wait, counted from the report or garbage collection that first saw it. */
  readonly waitedMs: number;
};

export type ResourceUsage = {
  readonly goroutines: readonly GoroutineGroup[];
  /** By kind, without `clients`. */
  readonly descriptors: Counts;
  /** The connections that hearsay's clients keep open. */
  readonly clients: number;
  /** Live, after a collection. */
  readonly heapBytes: number;
  /**
   * By function, the estimated live bytes that it has allocated since the process's first report. Only the largest are
   * listed.
   */
  readonly allocations: Counts;
};

/**
 * `locks` is cheap; `all` collects garbage. So does `lasting`, whose `starts` and sockets are only those that the last
 * `all` had too: a steady number of attempts in progress, as to reach a failed host, is no leak.
 */
export type InspectionDepth = 'locks' | 'all' | 'lasting';

export type Resources = {
  readonly locks: readonly LockWait[];
  /** Undefined at the depth `locks`. */
  readonly usage?: ResourceUsage | undefined;
};

export interface Inspection {
  readonly depth: InspectionDepth;
  /** Never called if the process ends first, or never becomes idle. */
  onReport(resources: Resources): void;
}

export const totalOf = (counts: Counts): number => Object.values(counts).reduce((sum, count) => sum + count, 0);

/** By creating function. */
export const goroutinesOf = ({ goroutines }: ResourceUsage): Counts =>
  Object.fromEntries(goroutines.map(({ creator, waiting }) => [creator, totalOf(waiting)]));

/** How much a process holds after the retention times, above its idle level. */
export type Growth = Pick<ResourceUsage, 'descriptors' | 'clients' | 'heapBytes' | 'allocations'> & {
  readonly goroutines: Counts;
};

/** `details.levels` of the result, by which two builds are compared. */
export type FinalLevels = {
  /** Equal in runs whose members have reason to keep equally much data. */
  readonly data: string;
  readonly members: { readonly [member: string]: Growth };
};
