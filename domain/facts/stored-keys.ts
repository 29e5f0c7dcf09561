/** What the last final reads of a real system found of the keys that it got before the run. */
import type { Data } from '../../impl/protocol.ts';
import type { HistoryLine, HistorySink, ViewLine } from '../model/history.ts';
import { type StoredKeyCounts, type StoredKeysReport, storedKeyNames } from '../model/plans/stored-keys.ts';
import { fieldsOf, isRecord } from './data-fields.ts';

export interface StoredKey {
  readonly key: string;
  /** How many members could read it. */
  readonly readers: number;
  /** Those of them that returned another value than the written one. */
  readonly wrong: readonly { readonly value: Data; readonly source: ViewLine }[];
}

/** Returns the reads of a key by correct members. If none could read it, as in a sharded store, the others count. */
export function preferCorrect<Read extends { readonly source: { readonly member: string } }>(
  reads: readonly Read[],
  byzantine: ReadonlySet<string>,
): readonly Read[] {
  const correct = reads.filter(({ source }) => !byzantine.has(source.member));
  return correct.length > 0 ? correct : reads;
}

export class StoredKeys {
  #reports: { readonly report: StoredKeysReport; readonly unread: ReadonlySet<string>; readonly source: ViewLine }[] =
    [];

  readonly #planned: StoredKeyCounts;
  readonly #byzantine: ReadonlySet<string>;

  constructor(planned: StoredKeyCounts, byzantine: ReadonlySet<string> = new Set()) {
    this.#byzantine = byzantine;
    this.#planned = planned;
  }

  add(source: ViewLine): void {
    const report = fieldsOf(source.view).stored as StoredKeysReport | undefined;
    if (report === undefined) return;
    const latest = this.#reports[0]?.source.round ?? source.round;
    if (source.round > latest) this.#reports = [];
    if (source.round >= latest) this.#reports.push({ report, unread: new Set(report.unread), source });
  }

  get names(): string[] {
    const { writeOnce = 0, preload = 0 } = this.#reports[0]?.report ?? {};
    const planned = this.#planned;
    return storedKeyNames({
      writeOnce: Math.min(writeOnce, planned.writeOnce),
      preload: Math.min(preload, planned.preload),
    });
  }

  get keys(): StoredKey[] {
    return this.names.map((key) => {
      const reports = preferCorrect(
        this.#reports.filter(({ unread }) => !unread.has(key)),
        this.#byzantine,
      );
      return {
        key,
        readers: reports.length,
        wrong: reports.flatMap(({ report: { wrong }, source }) =>
          wrong[key] === undefined ? [] : { value: wrong[key], source },
        ),
      };
    });
  }
}

/** Which keys of a real system the latest final reads returned. A run has one such system. */
export class FinalReads {
  /** The keys of unfinished writes, by operation. */
  readonly #writing = new Map<number, string>();
  readonly #written = new Set<string>();
  readonly #read = new Set<string>();
  /** The write-once keys that no member returned. Undefined before the first report of a round. */
  #unreadStored: readonly string[] | undefined;
  /** -1 if no view contained values. */
  #round = -1;

  line(line: HistoryLine): void {
    if (line.type === 'invoke' && line.f === 'write') {
      const { key } = fieldsOf(line.value);
      if (typeof key === 'string') this.#writing.set(line.op, key);
    } else if (line.type === 'ok' || line.type === 'fail' || line.type === 'info') {
      const key = this.#writing.get(line.op);
      if (key !== undefined && line.type === 'ok') this.#written.add(key);
      this.#writing.delete(line.op);
    } else if (line.type === 'view' && line.view !== undefined) this.#addView(line);
  }

  #addView({ view, round }: ViewLine): void {
    const { values, stored } = fieldsOf(view);
    if (!isRecord(values)) return;
    if (round > this.#round) {
      this.#read.clear();
      this.#unreadStored = undefined;
    }
    this.#round = round;
    for (const key of Object.keys(values)) this.#read.add(key);
    const { unread } = fieldsOf(stored);
    if (!Array.isArray(unread)) return;
    // Preloaded keys may be too many to read in time.
    const own = new Set(unread.filter((key): key is string => typeof key === 'string' && !key.startsWith('preload')));
    this.#unreadStored = this.#unreadStored?.filter((key) => own.has(key)) ?? [...own];
  }

  /** Returns a sink that passes each line to this, and then to `record`. */
  tee(record: HistorySink): HistorySink {
    return (line) => {
      this.line(line);
      record(line);
    };
  }

  /** The keys with a client's acknowledged write that no member returned. */
  get unreadable(): string[] {
    return this.#round < 0 ? [] : [...this.#written].filter((key) => !this.#read.has(key));
  }

  get isIncomplete(): boolean {
    return this.unreadable.length + (this.#unreadStored?.length ?? 0) > 0;
  }
}
