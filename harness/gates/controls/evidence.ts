/**
 * What an adapter reported in a control run: which members got each value and when, and whether their views differ.
 * Times are in ms.
 */

import type { HistoryLine, InvokeLine, ObserveLine } from '../../../domain/model/history.ts';
import type { Data } from '../../../impl/protocol.ts';

/** A write or a broadcast. */
export interface SentValue {
  readonly workload: string;
  readonly sentAtMs: number;
  /** When each member was first seen to have it. */
  readonly arrivalsMs: Map<string, number>;
  isAcknowledged: boolean;
  /** Whether a member is known to have lacked it. One that fails a read is not. */
  wasMissed: boolean;
}

const toMs = (ns: number): number => ns / 1e6;

export class ControlEvidence {
  nowMs = 0;
  faultAtMs = Infinity;
  /** Whether a member has been listed as anything but alive since the fault began. */
  hasSuspicion = false;
  /** Infinity while the latest views are equal. */
  viewsDifferSinceMs = Infinity;
  readonly #byOperation = new Map<number, SentValue>();
  readonly #broadcasts = new Map<Data, SentValue>();
  /** The keys of the writes that may still take effect, by operation. */
  readonly #openWrites = new Map<number, string>();
  readonly #digests = new Map<string, string>();

  valuesOf(workload: string): SentValue[] {
    return [...this.#byOperation.values()].filter((value) => value.workload === workload);
  }

  add(line: HistoryLine): void {
    if (line.type === 'environment') return;
    this.nowMs = Math.max(this.nowMs, toMs(line.time));
    if (line.type === 'fault' && line.event === 'start') this.faultAtMs = toMs(line.time);
    else if (line.type === 'invoke') this.#invoke(line);
    else if (line.type === 'observe') this.#observe(line);
    else if (line.type === 'ok' || line.type === 'fail') {
      this.#openWrites.delete(line.op);
      const value = this.#byOperation.get(line.op);
      if (value !== undefined) value.isAcknowledged = line.type === 'ok';
    } else if (line.type === 'view') {
      const areEqual = new Set(this.#digests.set(line.member, line.digest).values()).size === 1;
      this.viewsDifferSinceMs = areEqual ? Infinity : Math.min(this.viewsDifferSinceMs, this.nowMs);
    }
  }

  #invoke({ op, f, value, workload, time }: InvokeLine): void {
    if (f === 'write') {
      const { key } = value as { readonly key: string };
      const isConcurrent = [...this.#openWrites.values()].includes(key);
      this.#openWrites.set(op, key);
      // A read of the earlier value would count as this write's arrival.
      if (isConcurrent) return;
    }
    const isBroadcast = f === 'broadcast';
    const sent = {
      workload,
      sentAtMs: toMs(time),
      arrivalsMs: new Map(),
      isAcknowledged: false,
      wasMissed: isBroadcast,
    };
    this.#byOperation.set(op, sent);
    if (isBroadcast) this.#broadcasts.set(value, sent);
  }

  #observe(line: ObserveLine): void {
    const atMs = toMs(line.time);
    if (line.kind === 'status' && line.status !== 'alive' && atMs >= this.faultAtMs) this.hasSuspicion = true;
    if (line.kind !== 'deliver' && line.kind !== 'read-back') return;
    const value = line.kind === 'deliver' ? this.#broadcasts.get(line.value) : this.#byOperation.get(line.operation);
    if (value === undefined) return;
    if (line.kind === 'read-back' && !line.found) value.wasMissed = true;
    else if (!value.arrivalsMs.has(line.member)) value.arrivalsMs.set(line.member, atMs);
  }
}
