/**
 * Decides what members get when they look up their seeds, at their start or later. Seeds are usually one DNS name of a
 * headless Service.
 */
import { UserError, unknownName } from '../util/errors.ts';
import { formatDuration } from '../util/format.ts';
import { parseDuration } from '../util/units.ts';
import type { MemberFault } from './contract/fault.ts';
import type { FaultKind, NemesisContext, RequestedNemesis, TimeWindow } from './contract/nemesis.ts';
import { Refusal } from './contract/refusal.ts';
import { chooseVictims, expandRegions, parseTargets, type TargetSpec } from './targets.ts';

const MODES = ['empty', 'late', 'stale', 'failing', 'founder'] as const;
export type DiscoveryMode = (typeof MODES)[number];

/** `founder` is a configuration, not an outage: once it has begun, it lasts beyond the heal. */
export interface DiscoveryFault extends MemberFault {
  readonly type: 'discovery';
  readonly mode: DiscoveryMode;
  /** For `late`: how long a lookup takes. */
  readonly delayMs?: number | undefined;
}

export interface DiscoveryArgument {
  readonly mode: DiscoveryMode;
  readonly delayMs?: number | undefined;
  /** Spares the cold start, and begins when another fault first stops or adds a member. */
  readonly isAtRestarts?: boolean | undefined;
  readonly forMs?: number | undefined;
  /** Defaults to all members. */
  readonly targets?: TargetSpec | undefined;
}

/** The default timeout of a resolver (resolv.conf), which is what one lost query costs. */
export const DEFAULT_DELAY_MS = 5000;
const MAX_MS = 3_600_000;
/** With `restarts`: how long the fault outlasts the last planned start, as a fraction of the load. */
const AFTER_RESTARTS = 0.1;
const FLAG = '--discovery';
const USAGE = 'write empty, late[=5s], stale, failing or founder; all but founder take restarts and for=20s';

export const discovery: FaultKind<DiscoveryFault> & RequestedNemesis<DiscoveryFault, DiscoveryArgument> = {
  type: 'discovery',
  summary: 'wrong seeds: empty, late, stale, failing, founder',
  flag: `${FLAG} <mode>`,
  doc:
    'decides what members get when they look up their seeds, from the cold start on: empty; late=5s, a slow response; ' +
    'stale, only members that have gone or moved; failing, an error; founder, the first member never has seeds. Options, ' +
    'separated by commas: restarts, to hit the members that other faults start instead; for=20s. Targets follow "at" ' +
    '(default: all)',
  colour: '#ad6800',
  family: 'process',
  defaultWindow: [0, 0.3],
  heal: 'lookups return the present seeds, except to a founder',
  counts: 'lookups',
  hasOwnTargets: true,
  followsStarts: true,
  fields: ({ z, targets }) => ({ targets, mode: z.enum(MODES), delayMs: z.number().min(1).max(MAX_MS).optional() }),
  problem({ mode, delayMs }) {
    if ((mode === 'late') === (delayMs !== undefined)) return undefined;
    return mode === 'late'
      ? { at: 'delayMs', what: 'is missing', given: undefined, hint: 'add how long a lookup takes, such as 5000' }
      : { at: 'delayMs', what: 'applies only to the mode late', given: String(delayMs), hint: 'remove it' };
  },
  strength: ({ mode, delayMs }) => (delayMs === undefined ? mode : `${mode} by ${formatDuration(delayMs)}`),
  needs: ['seeds'],
  effect: () => ({ disturbsSeeds: true }),
  weaker: ({ delayMs = 0, ...fault }) => (delayMs >= 1000 ? [{ ...fault, delayMs: Math.round(delayMs / 2) }] : []),
  fallbacks: { 'seed-lookups': 'empty' },
  parse: parseDiscovery,
  plan(argument, context) {
    const { mode, delayMs, targets = { type: 'all' } } = argument;
    const { members, random, timeMs } = context;
    if (context.ignoreSeeds === true) {
      const reason = 'wrong seeds need members that join through seeds, as those of swim do';
      throw new Refusal([{ reason, given: FLAG }]);
    }
    if (mode === 'founder')
      return [{ type: 'discovery', mode, targets: members.slice(0, 1), atMs: 0, untilMs: timeMs }];
    return windowsOf(argument, context).map((window) => ({
      type: 'discovery',
      mode,
      ...(mode === 'late' && { delayMs: delayMs ?? DEFAULT_DELAY_MS }),
      targets: chooseVictims(expandRegions(targets, context), members, random, FLAG),
      ...window,
    }));
  },
};

function parseDiscovery(text: string | true): DiscoveryArgument {
  if (text === true) throw new UserError(`${FLAG} needs a value`, undefined, USAGE);
  const [, value = text, at] = /^(.+?)\s+at\s+(.+)$/.exec(text.trim()) ?? [];
  const [first = '', ...options] = value.split(',').map((part) => part.trim());
  const name = first.startsWith('late=') ? 'late' : first;
  const mode = MODES.find((known) => known === name);
  if (mode === undefined) throw unknownName(`${FLAG} has an unknown mode`, first, MODES, USAGE);
  if (mode === 'founder' && (options.length > 0 || at !== undefined)) {
    throw new UserError(`${FLAG} founder takes no options or targets`, text, 'write only founder');
  }
  const lengths = options.filter((option) => option.startsWith('for='));
  const isAtRestarts = options.includes('restarts');
  if (lengths.length > 1 || options.length > lengths.length + Number(isAtRestarts)) {
    throw new UserError(`${FLAG} is malformed`, text, USAGE);
  }
  return {
    mode,
    delayMs: first === mode ? undefined : durationIn(first),
    isAtRestarts,
    forMs: lengths.map(durationIn)[0],
    targets: at === undefined ? undefined : parseTargets(at, FLAG),
  };
}

/** Parses the duration of `name=5s`. */
function durationIn(option: string): number {
  const text = option.slice(option.indexOf('=') + 1);
  const ms = parseDuration(text, FLAG, { suggestedUnit: 's', max: MAX_MS });
  if (ms < 1) throw new UserError(`${FLAG} is too short`, option, 'write at least 1ms');
  return ms;
}

function windowsOf({ isAtRestarts, forMs }: DiscoveryArgument, context: NemesisContext): readonly TimeWindow[] {
  const { starts = [], timeMs, windows } = context;
  if (isAtRestarts !== true && forMs === undefined) return windows;
  if (isAtRestarts === true && starts.length === 0) {
    const hint = 'add --rollout, --scale, --kill or --replace';
    throw new UserError(`${FLAG} has no restarts to hit`, 'restarts', hint);
  }
  const atMs = isAtRestarts === true ? starts.reduce((min, start) => Math.min(min, start.atMs), timeMs) : 0;
  const lastStartMs = starts.reduce((max, start) => Math.max(max, start.untilMs), 0);
  if (forMs === undefined)
    return [{ atMs, untilMs: Math.min(timeMs, Math.ceil(lastStartMs + AFTER_RESTARTS * timeMs)) }];
  if (atMs + forMs <= timeMs) return [{ atMs, untilMs: atMs + forMs }];
  const hint = `use at most ${formatDuration(timeMs - atMs)}, or a longer --time`;
  throw new UserError(`${FLAG} would outlast the load phase`, `for=${formatDuration(forMs)}`, hint);
}

export const isDiscovery = (fault: { readonly type: string }): fault is DiscoveryFault => fault.type === 'discovery';

/** Returns whether the fault acts on the lookup itself, and not on its result. */
export const disturbsLookups = (fault: { readonly type: string }): boolean =>
  isDiscovery(fault) && (fault.mode === 'late' || fault.mode === 'failing');

/** Returns whether the fault gives its targets no seeds for the rest of the run. */
export const isFounding = (fault: { readonly type: string }): boolean => isDiscovery(fault) && fault.mode === 'founder';

/** Returns whether the fault is active before the first member starts, so that the cold start is part of the run. */
export const hitsColdStart = (fault: { readonly type: string }): boolean =>
  isDiscovery(fault) && fault.atMs === 0 && fault.after === undefined;
