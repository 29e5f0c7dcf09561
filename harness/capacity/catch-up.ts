/** What a member without state needs until it has the keys of a store. A run of its own, without writes, measures it. */

import type { HistoryLine, TrafficLine } from '../../domain/model/history.ts';
import type { Plan } from '../../domain/model/plan.ts';
import { maxPreloadKeys } from '../../domain/model/plans/preload.ts';
import { wireBytesOf } from '../../domain/model/recorded/packet-headers.ts';
import { MAX_KEYS } from '../../domain/model/workload.ts';
import type { AnyDeclaration } from '../../impl/protocol.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import { withCrash } from './crash.ts';
import { type Load, valuesOf } from './load.ts';

export interface CatchUp {
  readonly members: number;
  readonly preloadKeys: number;
  /** If not, the values are those until the end of the run. */
  readonly isComplete: boolean;
  /** The bounds of the time since the member's start, and of the bytes that it received meanwhile, with headers. */
  readonly ms: readonly [low: number, high: number];
  readonly wireBytes: readonly [low: number, high: number];
}

/** Returns the sizes of the state to measure. Without `--preload`, it has as many keys as the workload uses. */
export function catchUpKeys(loads: readonly Load[], stores: readonly AnyDeclaration[]): number[] {
  const usual = Math.min(MAX_KEYS, ...stores.map(maxPreloadKeys));
  return stores.length === 0 || usual === 0 ? [] : valuesOf(loads, ({ preloadKeys = usual }) => preloadKeys);
}

export function withCatchUp(plan: Plan, atMs: number, backMs: number): Plan {
  const systemData = plan.systemData && ({ ...plan.systemData, timesCatchUp: true } as const);
  return withCrash({ ...plan, systemData, operations: [] }, atMs, backMs, 'without-state');
}

/** Reads the history of a plan from `withCatchUp`. A system's driver reports the time, and polls show a protocol's. */
export function watchCatchUp({ members, faults, preload, systemData }: Plan) {
  const member = members.at(-1)?.name;
  const start = (faults.at(-1)?.untilMs ?? 0) * NS_PER_MS;
  const traffic: TrafficLine[] = [];
  /** By channel, the view of a member that has kept its state. */
  const complete = new Map<string, string>();
  const lacking = new Set(preload?.channels);
  let [after, by] = [0, 0];
  return {
    line(line: HistoryLine): void {
      if (line.type === 'view' && line.member === members[0]?.name) complete.set(line.channel, line.digest);
      if (!('life' in line) || line.member !== member || line.life === 1) return;
      if (line.type === 'traffic') traffic.push(line);
      if (line.type === 'observe' && line.kind === 'caught-up' && lacking.delete(line.channel)) ({ after, by } = line);
      if (line.type !== 'view' || systemData !== undefined || !lacking.has(line.channel)) return;
      by = line.time;
      if (line.digest === complete.get(line.channel)) lacking.delete(line.channel);
      else after = line.time;
    },
    result(): CatchUp {
      const isComplete = lacking.size === 0;
      const end = traffic.at(-1)?.time ?? 0;
      const [low, high] = isComplete ? [after, by] : [end, end];
      const bytesOf = (lines: readonly TrafficLine[]) =>
        lines.reduce((sum, line) => sum + wireBytesOf(line, 'received'), 0);
      return {
        members: members.length,
        preloadKeys: preload?.keys ?? 0,
        isComplete,
        ms: [Math.max(0, low - start) / NS_PER_MS, Math.max(0, high - start) / NS_PER_MS],
        wireBytes: [
          bytesOf(traffic.filter(({ time }) => time <= low)),
          bytesOf(traffic.filter(({ since }) => since < high)),
        ],
      };
    },
  };
}
