/** Limits on a plan's size and names, shared by the code that creates plans and the code that reads them. */

export const PLAN_LIMITS = {
  members: 10_000,
  /** The maximum number of members that can bootstrap together. Larger clusters start pre-formed. */
  joining: 1000,
  channels: 16,
  workloads: 64,
  operations: 5_000_000,
  faults: 10_000,
  /** Member names in the targets and links of all faults of a generated plan. */
  faultNames: 5_000_000,
  /** Ports that one fault selects. */
  ports: 64,
  groups: 16,
  /** Length of plan.json. V8 strings are limited to 2^29 - 24 characters. */
  characters: 536_000_000,
  timeMs: 24 * 3_600_000,
  /** Minimum interval between clock jumps, which are driven by a timer on the host. */
  strobeMs: 20,
  /** Linux accepts no CPU quota below 1 ms of each 100 ms. */
  minCpuFraction: 0.01,
  /** Levels of objects and lists in an operation's value. */
  valueDepth: 32,
  /** Lines in a system's configuration, and characters per line. */
  configLines: 10_000,
  configLine: 10_000,
  /** Characters of the name of a configuration file. */
  configName: 255,
} as const;

/** Names are used as object keys and in metric names: no capitals, no integers, nothing that needs quoting. */
export const NAME_PATTERN = /^[a-z][a-z0-9-]{0,31}$/;

/** Names of protocols, and of the channels named after them. May have the prefix `textbook/`. */
export const PROTOCOL_PATTERN = /^(textbook\/)?[a-z][a-z0-9-]{0,31}$/;

/** Printable: no control, format, surrogate or line separator characters. */
export const SEED_PATTERN = /^[^\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]{1,64}$/u;

/** A plan's seed has room for the suffixes that tell the runs of a series or a search apart. */
export const PLAN_SEED_PATTERN = new RegExp(SEED_PATTERN.source.replace('64', '128'), 'u');

/**
 * Whether a key is unsafe in data: it names a prototype property, or is an integer, which objects reorder to the front.
 */
export function isUnsafeKey(key: string): boolean {
  return key in Object.prototype || /^(0|[1-9]\d*)$/.test(key);
}

/** The minimum leaves room for the longest planned value, with the prefix of a run. */
export const [MIN_MESSAGE_BYTES, MAX_MESSAGE_BYTES] = [64, 10_000_000];

export const PRELOAD_VALUE_BYTES = 512;
export const MAX_PRELOAD_KEYS = (64 * 2 ** 20) / PRELOAD_VALUE_BYTES;

/** Linux limits the name of a TCP congestion control to 15 characters. */
export const CONGESTION_CONTROL_NAME = /^[a-z][a-z0-9_]{0,14}$/;
