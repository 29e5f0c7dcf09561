/**
 * Indexes an aggregation's history by epoch: participants, mass transfers and final estimates, plus the client
 * operations.
 */
import type { HistoryLine, ObserveLine } from '../../../domain/model/history.ts';
import type { Data } from '../../../impl/protocol.ts';

export type EpochLine = Extract<ObserveLine, { kind: 'epoch' }>;
export type TransferLine = Extract<ObserveLine, { kind: 'transfer' }>;
export type EstimateLine = Extract<ObserveLine, { kind: 'estimate' }>;

/**
 * Net mass that one participant received in an epoch. `part` is the mass for counting members. `turnover` is the gross
 * amount moved, which scales the rounding tolerance.
 */
interface Balance {
  value: number;
  weight: number;
  part: number;
  turnover: number;
}

export interface MassExchange {
  /** The initiator, as `member/life`. */
  readonly initiator: string;
  started: TransferLine | undefined;
  /** One line per life of the responder: after losing its state, a responder may respond to the same exchange again. */
  readonly responses: TransferLine[];
}

export interface Epoch {
  readonly entries: Map<string, EpochLine>;
  readonly finals: Map<string, EstimateLine>;
  readonly balances: Map<string, Balance>;
  readonly exchanges: Map<string, MassExchange>;
  /** Duplicates: one side of an exchange applied twice, or a participant that entered or ended the epoch twice. */
  readonly repeated: { readonly what: string; readonly lines: readonly [ObserveLine, ObserveLine] }[];
}

/** A client's `set` of a new input. Times are in ns. */
export interface SetOperation {
  readonly value: Data;
  readonly invokedAt: number;
  endedAt: number;
  outcome: 'ok' | 'fail' | 'info' | undefined;
}

export interface EstimateRead {
  readonly time: number;
  readonly member: string;
  readonly value: Data;
  readonly line: Data;
}

export const participantKey = (member: string, life: number): string => `${member}/${life}`;

export class AggregateLog {
  readonly epochs = new Map<number, Epoch>();
  /** `set` operations by member, in invocation order. */
  readonly sets = new Map<string, SetOperation[]>();
  readonly reads: EstimateRead[] = [];
  readonly #openSets = new Map<number, SetOperation>();
  readonly #openReads = new Set<number>();

  observe(line: ObserveLine): void {
    if (line.kind === 'transfer') this.#transfer(line);
    else if (line.kind === 'epoch') this.#recordOnce(line, 'entered', this.#epoch(line.epoch).entries);
    else if (line.kind === 'estimate') this.#recordOnce(line, 'ended', this.#epoch(line.epoch).finals);
  }

  #epoch(number: number): Epoch {
    return this.epochs.getOrInsertComputed(number, () => ({
      entries: new Map(),
      finals: new Map(),
      balances: new Map(),
      exchanges: new Map(),
      repeated: [],
    }));
  }

  #recordOnce<Line extends EpochLine | EstimateLine>(line: Line, verb: string, byParticipant: Map<string, Line>): void {
    const participantId = participantKey(line.member, line.life);
    const earlier = byParticipant.get(participantId);
    const what = `${participantId} ${verb} epoch ${line.epoch} twice`;
    if (earlier === undefined) byParticipant.set(participantId, line);
    else this.#epoch(line.epoch).repeated.push({ what, lines: [earlier, line] });
  }

  #transfer(line: TransferLine): void {
    const epoch = this.#epoch(line.epoch);
    const participantId = participantKey(line.member, line.life);
    const balance = epoch.balances.getOrInsertComputed(participantId, () => ({
      value: 0,
      weight: 0,
      part: 0,
      turnover: 0,
    }));
    balance.value += line.value;
    balance.weight += line.weight;
    balance.part += line.part;
    balance.turnover += Math.abs(line.value) + Math.abs(line.weight) + Math.abs(line.part);
    const initiator = participantKey(line.initiator, line.initiatorLife);
    const key = `${initiator} ${line.responder} ${line.exchange}`;
    const exchange = epoch.exchanges.getOrInsertComputed(key, () => ({ initiator, started: undefined, responses: [] }));
    const isInitiator = line.member === line.initiator;
    const earlier = isInitiator ? exchange.started : exchange.responses.find((response) => response.life === line.life);
    if (earlier === undefined && isInitiator) exchange.started = line;
    else if (earlier === undefined) exchange.responses.push(line);
    else {
      const what = `${participantId} applied exchange ${line.exchange} of ${line.initiator} with ${line.responder} in epoch ${line.epoch} twice`;
      epoch.repeated.push({ what, lines: [earlier, line] });
    }
  }

  /**
   * Records a `set` or `read` line. Completions of other protocols' operations are ignored, because their ids are not
   * open here.
   */
  operation(line: Extract<HistoryLine, { type: 'invoke' | 'ok' | 'fail' | 'info' }>): void {
    if (line.type === 'invoke') {
      if (line.f === 'read') this.#openReads.add(line.op);
      if (line.f !== 'set') return;
      const set: SetOperation = { value: line.value, invokedAt: line.time, endedAt: Infinity, outcome: undefined };
      this.sets.getOrInsertComputed(line.member, () => []).push(set);
      this.#openSets.set(line.op, set);
      return;
    }
    const set = this.#openSets.get(line.op);
    if (set !== undefined) {
      this.#openSets.delete(line.op);
      set.outcome = line.type;
      // An indeterminate (`info`) operation may take effect at any later time.
      if (line.type !== 'info') set.endedAt = line.time;
    } else if (this.#openReads.delete(line.op) && line.type === 'ok') {
      this.reads.push({
        time: line.time,
        member: line.member,
        value: line.value ?? null,
        line: line as unknown as Data,
      });
    }
  }
}
