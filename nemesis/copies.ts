/**
 * Byzantine members of a real system, made without knowledge of its protocol. Two unmodified processes with one
 * identity equivocate, and one that restarts from an earlier state forgets its promises (Bano et al., "Twins: BFT
 * Systems Made Robust", 2021).
 */
import { UserError } from '../util/errors.ts';
import { nameList } from '../util/member-names.ts';
import type { FaultBase, MemberFault } from './contract/fault.ts';
import type { FaultKind, FaultWithoutId, NemesisContext, TimeWindow } from './contract/nemesis.ts';

/** The first is the default. */
export const COPY_BEHAVIOURS = ['twin', 'clone', 'stale'] as const;
type CopyBehaviour = (typeof COPY_BEHAVIOURS)[number];

/** Runs a second process of each target, on a copy of its directory. A twin has its address, and a clone a new one. */
export interface RunningCopyFault<Type extends string = 'twin' | 'clone'> extends MemberFault {
  readonly type: Type;
  readonly channel: string;
  /**
   * The correct members on the copies' side. They reach the twins instead of the originals, and a partition treats the
   * copies as it treats the first of them.
   */
  readonly peers: readonly string[];
}

/** Kills each target, and restarts it from the directory that it had `ageMs` earlier. */
export interface StaleFault extends MemberFault {
  readonly type: 'stale';
  readonly channel: string;
  readonly ageMs: number;
}

export type CopyFault = RunningCopyFault<'twin'> | RunningCopyFault<'clone'> | StaleFault;

const STALE_DOWNTIME_MS = 100;

export const isCopyFault = (fault: Pick<FaultBase, 'type'>): fault is CopyFault =>
  COPY_BEHAVIOURS.some((type) => type === fault.type);

export const isStale = (fault: Pick<FaultBase, 'type'>): fault is StaleFault => fault.type === 'stale';

export const runsCopies = (fault: Pick<FaultBase, 'type'>): fault is Exclude<CopyFault, StaleFault> =>
  isCopyFault(fault) && !isStale(fault);

/** Returns the name of a target's copy in logs and the history. The process itself runs under the target's name. */
export const copyNameOf = ({ type }: Pick<RunningCopyFault, 'type'>, target: string): string => `${target}-${type}`;

const runningCopy = <Type extends 'twin' | 'clone'>(type: Type, colour: string): FaultKind<RunningCopyFault<Type>> => ({
  type,
  colour,
  counts: 'packets',
  fields: ({ channel, targets }) => ({ targets, channel, peers: targets }),
  strength: ({ peers }) => (type === 'twin' ? `reached by ${nameList(peers, 4)}` : 'at a new address'),
  needs: ['copies'],
  effect: () => ({ isByzantine: true }),
  byzantineBehaviour: ({ channel }) => ({ channel, behaviour: type }),
});

const stale: FaultKind<StaleFault> = {
  type: 'stale',
  colour: '#8c3b5e',
  counts: 'files',
  fields: ({ z, channel, targets }) => ({ targets, channel, ageMs: z.number().positive() }),
  problem: ({ ageMs, atMs }) =>
    ageMs <= atMs
      ? undefined
      : { at: 'ageMs', what: 'reaches back before the run', given: String(ageMs), hint: `write at most ${atMs}` },
  strength: ({ ageMs }) => `restart from a directory ${ageMs / 1000} s old`,
  needs: ['copies'],
  effect: () => ({ isByzantine: true, process: 'kill' }),
  process: () => ({ action: 'kill', back: 'with-state', isMaintenance: true }),
  byzantineBehaviour: ({ channel }) => ({ channel, behaviour: 'stale' }),
};

export const COPY_KINDS = [runningCopy('twin', '#d1477a'), runningCopy('clone', '#ad4fa0'), stale] as const;

/** Plans one fault for each window. All targets have the same behaviour, so that their copies can collude. */
export function planCopies(
  targets: readonly string[],
  behaviours: readonly string[],
  { members, random, windows, system: channel = '' }: NemesisContext,
): FaultWithoutId<CopyFault>[] {
  const unknown = behaviours.find((type) => !isCopyFault({ type }));
  if (unknown !== undefined)
    throw new UserError(
      `${channel} has no such Byzantine behaviour`,
      unknown,
      `write one of ${COPY_BEHAVIOURS.join(', ')}`,
    );
  const type = behaviours[random.int(behaviours.length)] as CopyBehaviour;
  const correct = members.filter((name) => !targets.includes(name));
  return windows.map((window) => {
    if (type === 'stale') return { type, targets, channel, ...restartWithin(window) };
    const peers = random.sample(correct, 1 + random.int(Math.max(1, correct.length - 1)));
    return { type, targets, channel, peers: correct.filter((name) => peers.includes(name)), ...window };
  });
}

/** The directory is saved when the window opens, and the member restarts halfway through it. */
function restartWithin({ atMs, untilMs }: TimeWindow): Pick<StaleFault, 'ageMs' | 'atMs' | 'untilMs'> {
  const ageMs = (untilMs - atMs) >> 1;
  if (ageMs < STALE_DOWNTIME_MS) {
    const what = `a stale restart needs a fault window of at least ${2 * STALE_DOWNTIME_MS} ms`;
    throw new UserError(what, `${untilMs - atMs} ms`, 'use a longer --time or --fault-for');
  }
  return { ageMs, atMs: atMs + ageMs, untilMs: atMs + ageMs + STALE_DOWNTIME_MS };
}
