/** The axes of a capacity question: members, rate, message size and the size of the state. */

import { formatNumber, plural } from '../../util/format.ts';
import { bytesText } from '../../util/units.ts';

export interface Load {
  /** Operations of each workload, in the whole cluster. Undefined for the workloads' defaults, or without clients. */
  readonly ratePerSecond?: number | undefined;
  /** Undefined for values of a few bytes. */
  readonly messageBytes?: number | undefined;
  /** The keys that are stored before the run. */
  readonly preloadKeys?: number | undefined;
}

export interface Point extends Load {
  readonly members: number;
}

export const loadOf = ({ ratePerSecond, messageBytes, preloadKeys }: Load) => ({
  ratePerSecond,
  messageBytes,
  preloadKeys,
});

export const isSameLoad = (a: Load, b: Load): boolean =>
  a.ratePerSecond === b.ratePerSecond && a.messageBytes === b.messageBytes && a.preloadKeys === b.preloadKeys;

export const isSamePoint = (a: Point, b: Point): boolean => a.members === b.members && isSameLoad(a, b);

export const distinctLoads = (loads: readonly Load[]): Load[] =>
  loads.filter((load, index) => loads.findIndex((other) => isSameLoad(load, other)) === index).map(loadOf);

export const dataWorkloads = (workloads: readonly string[] = []): string[] =>
  workloads.filter((name) => name !== 'membership');

export const isLoaded = (workloads: readonly string[] | undefined): boolean => dataWorkloads(workloads).length > 0;

/** Returns the values that occur, ascending. */
export const valuesOf = <Each>(all: readonly Each[], read: (each: Each) => number | undefined): number[] =>
  [...new Set(all.flatMap((each) => read(each) ?? []))].sort((a, b) => a - b);

export const roundTo = (digits: number, value: number): number => Number(value.toPrecision(digits));

export const rateText = (ratePerSecond: number): string => `${formatNumber(ratePerSecond)}/s`;

/** `50 members, 200/s, 1 kB` */
export const pointText = ({ members, ratePerSecond, messageBytes, preloadKeys }: Partial<Point>): string =>
  [
    members && plural(members, 'member'),
    ratePerSecond && rateText(ratePerSecond),
    messageBytes && bytesText(messageBytes),
    preloadKeys && `${preloadKeys.toLocaleString('en')} ${preloadKeys === 1 ? 'key' : 'keys'}`,
  ]
    .filter(Boolean)
    .join(', ');
