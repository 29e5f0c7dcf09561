/** Collects what clients wrote to, and read from, the unversioned keys of one system. */
import type { DataFields } from '../../../domain/facts/data-fields.ts';
import type { CompletionLine, HistoryLine, InvokeLine } from '../../../domain/model/history.ts';
import type { Data } from '../../../impl/protocol.ts';
import type { KeyUpdate } from './key-updates.ts';

export interface KeyRead {
  readonly key: string;
  readonly value: Data;
  readonly invoked: InvokeLine;
  readonly source: CompletionLine;
}

export const OPERATION_LINES = ['invoke', 'ok', 'fail', 'info'] as const;

export class KeyHistory {
  /** By operation ID. */
  readonly updates = new Map<number, KeyUpdate>();
  /** The successful reads at correct members. */
  readonly reads: KeyRead[] = [];
  readonly #channel: string;
  readonly #byzantine: ReadonlySet<string>;
  readonly #openReads = new Map<number, InvokeLine>();

  constructor(channel: string, byzantine: ReadonlySet<string>) {
    this.#channel = channel;
    this.#byzantine = byzantine;
  }

  line(line: HistoryLine): void {
    if (line.type === 'invoke' && line.channel === this.#channel) this.#invoke(line);
    else if (line.type === 'ok' || line.type === 'fail' || line.type === 'info') this.#complete(line);
  }

  #invoke(line: InvokeLine): void {
    // A compare-and-set that succeeds writes `to`.
    const { key, to = null, value = to } = (line.value ?? {}) as DataFields;
    if (typeof key !== 'string') return;
    if (line.f === 'read') this.#openReads.set(line.op, line);
    else this.updates.set(line.op, { key, value, invoked: line });
  }

  #complete(line: CompletionLine): void {
    const update = this.updates.get(line.op);
    if (update !== undefined) update.ended = line;
    const invoked = this.#openReads.get(line.op);
    if (invoked === undefined) return;
    this.#openReads.delete(line.op);
    const { key } = invoked.value as { readonly key: string };
    if (line.type === 'ok' && !this.#byzantine.has(line.member))
      this.reads.push({ key, value: (line.value as DataFields | undefined)?.value ?? null, source: line, invoked });
  }
}
