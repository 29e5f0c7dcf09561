/** What the last final reads of a real system found of the keys that it got before the run. */
import type { Data } from '../../impl/protocol.ts';
import type { ViewLine } from '../model/history.ts';
import { type StoredKeyCounts, type StoredKeysReport, storedKeyNames } from '../model/stored-keys.ts';
import { fieldsOf } from './data-fields.ts';

export interface StoredKey {
  readonly key: string;
  /** How many members could read it. */
  readonly readers: number;
  /** Those of them that returned another value than the written one. */
  readonly wrong: readonly { readonly value: Data; readonly source: ViewLine }[];
}

export class StoredKeys {
  #reports: { readonly report: StoredKeysReport; readonly unread: ReadonlySet<string>; readonly source: ViewLine }[] =
    [];

  readonly #planned: StoredKeyCounts;

  constructor(planned: StoredKeyCounts) {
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
    return this.names.map((key) => ({
      key,
      readers: this.#reports.filter(({ unread }) => !unread.has(key)).length,
      wrong: this.#reports.flatMap(({ report: { wrong }, source }) =>
        wrong[key] === undefined ? [] : { value: wrong[key], source },
      ),
    }));
  }
}
