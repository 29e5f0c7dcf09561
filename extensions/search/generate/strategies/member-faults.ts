/** What can happen to one member: the parts from which strategies build their sequences. */

import type { LinkBlock } from '../../../../nemesis/contract/fault.ts';
import type { TimeWindow } from '../../../../nemesis/contract/nemesis.ts';
import { DEFAULT_GRACE_MS } from '../../../../nemesis/restart.ts';
import { bothDirections } from '../link-subsets.ts';
import type { SampledFault } from '../weighted-faults.ts';

/** The fault affects the first of `members`. */
export type MemberFaultBuilder = (members: readonly string[], window: TimeWindow) => SampledFault;

const on = (members: readonly string[], window: TimeWindow) => ({ targets: members.slice(0, 1), ...window });

const killed =
  (restart: 'with-state' | 'without-state' | 'never'): MemberFaultBuilder =>
  (...where) => ({ type: 'kill', restart, ...on(...where) });

export const crash = killed('never');
export const crashAndRecover = killed('with-state');
export const crashAndLoseState = killed('without-state');
export const failHost: MemberFaultBuilder = (...where) => ({ type: 'host-failure', restart: 'never', ...on(...where) });
export const leave: MemberFaultBuilder = (...where) => ({ type: 'leave', rejoin: false, ...on(...where) });
const rejoin: MemberFaultBuilder = (...where) => ({ type: 'leave', rejoin: true, ...on(...where) });
export const stop: MemberFaultBuilder = (...where) => ({ type: 'remove', graceMs: DEFAULT_GRACE_MS, ...on(...where) });
export const restart: MemberFaultBuilder = (...where) => ({
  type: 'restart',
  restart: 'with-state',
  graceMs: DEFAULT_GRACE_MS,
  ...on(...where),
});
/** Unlike the others, it affects a new member. */
export const join: MemberFaultBuilder = (members, window) => ({
  type: 'add',
  ...on([`n${members.length + 1}`], window),
});

export const pause: MemberFaultBuilder = (...where) => ({ type: 'pause', ...on(...where) });

const cut =
  (shape: string, links: (one: string[], others: string[]) => LinkBlock[]): MemberFaultBuilder =>
  (members, window) => ({ type: 'partition', shape, cuts: links(members.slice(0, 1), members.slice(1)), ...window });

export const isolate = cut('one', bothDirections);
export const cutOutbound = cut('one-way', (one, others) => [{ from: one, to: others }]);
export const cutInbound = cut('one-way', (one, others) => [{ from: others, to: one }]);
export const cutOneLink = cut('chosen', (one, others) => bothDirections(one, others.slice(0, 1)));

/** The member never returns. */
const DEPARTURES = [crash, leave, stop] as const;
/** Its process ends, and another starts. */
export const RESTARTS = [crashAndRecover, restart, crashAndLoseState, rejoin] as const;
/** Changes of membership. Departures count twice: no later start corrects what a member has missed of them. */
export const CHANGES = [...DEPARTURES, ...RESTARTS, join, ...DEPARTURES] as const;
/** It is out of touch, and returns with what it knew. */
export const OUTAGES = [isolate, pause, crashAndRecover, cutInbound, isolate, cutOutbound] as const;
