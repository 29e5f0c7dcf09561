/** Writes the faults of a run as the steps of a scenario, with the victims and the times that they had. */

import { optionKeyOf } from '../../../harness/app/options/flag-names.ts';
import type { Step } from '../../../harness/library/types.ts';
import { type LinkBlock, linksOf, targetsOf } from '../../../nemesis/contract/fault.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';

type Fields = Record<string, unknown>;

const time = (ms: number): string => (ms % 100 === 0 && Math.abs(ms) >= 1000 ? `${ms / 1000}s` : `${ms}ms`);
const offset = (ms: number): string => `${ms > 0 ? '+' : ''}${time(ms)}`;
/** These faults take as long as their members do, and have no `for`. */
const WITHOUT_LENGTH = ['add', 'remove'];

/** Returns the value of the fault's flag. Undefined if that names the targets. */
function flagValueOf(fault: PlannedFault): string | number | undefined {
  switch (fault.type) {
    case 'loss':
      return fault.burst === undefined ? fault.probability : `${fault.probability},${fault.burst}`;
    case 'duplicate':
    case 'reorder':
    case 'corrupt':
      return fault.probability;
    case 'delay':
      return [fault.delayMs, fault.jitterMs || []].flat().map(time).join();
    case 'bandwidth':
      return `${fault.bitsPerSecond / 1000}kbit`;
    case 'mtu':
      return fault.bytes;
    case 'tcp-fault':
      return fault.mode;
    case 'clock-skew':
      return offset(fault.skewMs);
    case 'clock-strobe':
      return `${offset(fault.skewMs)},${time(fault.everyMs)}`;
    case 'clock-drift':
    case 'timer-drift':
      return fault.factor;
    case 'cpu':
      return fault.share;
    case 'operator':
      return fault.step;
    default:
      return undefined;
  }
}

const NAMES_TARGETS = ['kill', 'host-failure', 'pause', 'slow', 'disk-full', 'restart', 'replace', 'leave', 'remove'];
/** No step says these. */
const UNWRITABLE = ['addressOf', 'foreignMember', 'newAddress', 'version', 'abortAfter', 'isPermanent', 'runsOn'];

/** Joins the two directions of a link. */
function endsOf(blocks: readonly LinkBlock[]): Fields[] {
  const isReverse = (a: LinkBlock, b: LinkBlock): boolean => `${a.from} ${a.to}` === `${b.to} ${b.from}`;
  return blocks.flatMap((block, index): Fields[] => {
    const reverse = blocks.findIndex((other) => isReverse(block, other));
    if (reverse < 0 || reverse === index) return [{ from: block.from, to: block.to }];
    return reverse < index ? [] : [{ between: [block.from, block.to] }];
  });
}

/** Returns steps that start together. Undefined if there are none for this fault. */
function stepsOf(fault: PlannedFault): Fields[] | undefined {
  if (UNWRITABLE.some((field) => field in fault) || (fault.type === 'leave' && !fault.rejoin)) return undefined;
  const [key, value, links] = [optionKeyOf(`--${fault.type}`), flagValueOf(fault), linksOf(fault)];
  const restart = 'restart' in fault ? fault.restart : undefined;
  const rest = {
    ...(restart === 'never' ? { permanent: true } : {}),
    ...(restart === 'never' || WITHOUT_LENGTH.includes(fault.type) ? {} : { for: time(fault.untilMs - fault.atMs) }),
    ...(restart === 'without-state' && { restartWithoutState: true }),
    ...(fault.transport && { transport: fault.transport }),
    ...(fault.ports && { port: fault.ports }),
  };
  // Without a grace period, a replaced member is killed.
  if (fault.type === 'replace' && fault.graceMs === undefined) Object.assign(rest, { grace: '0s' });
  if (fault.type === 'partition') return endsOf(fault.cuts).map((ends) => ({ partition: ends, ...rest }));
  if (fault.type === 'add') return [{ add: fault.targets.length }];
  if (NAMES_TARGETS.includes(fault.type)) return [{ [key]: targetsOf(fault), ...rest }];
  if (value === undefined) return undefined;
  const places = links === undefined ? [{ at: targetsOf(fault) }] : links === 'all' ? [{}] : endsOf(links);
  return places.map((place) => ({ [key]: value, ...place, ...rest }));
}

/** Returns the first fault that no step can express, if there is one. */
export function faultsAsSteps(faults: readonly PlannedFault[]): Step[] | PlannedFault {
  const unwritable = faults.find((fault) => stepsOf(fault) === undefined);
  if (unwritable !== undefined) return unwritable;
  const groups: { readonly atMs: number; untilMs: number; readonly branches: unknown[] }[] = [];
  for (const fault of faults.toSorted((a, b) => a.atMs - b.atMs)) {
    const { atMs, untilMs } = fault;
    const last = groups.at(-1);
    const group = last !== undefined && atMs < last.untilMs ? last : { atMs, untilMs, branches: [] };
    if (group !== last) groups.push(group);
    group.untilMs = Math.max(group.untilMs, untilMs);
    const delayed = (step: Fields) => (atMs === group.atMs ? step : [{ sleep: time(atMs - group.atMs) }, step]);
    group.branches.push(...(stepsOf(fault) ?? []).map(delayed));
  }
  const steps = groups.flatMap(({ atMs, branches }, index) => {
    const gapMs = atMs - (groups[index - 1]?.untilMs ?? atMs);
    return [...(gapMs > 0 ? [{ sleep: time(gapMs) }] : []), branches.length > 1 ? { together: branches } : branches[0]];
  });
  return [...(steps as Step[]), 'check'];
}
