/** Writes a checkpoint's values as client operations, so that the other checkers know them. */

import { fieldsOf } from '../../../domain/facts/data-fields.ts';
import { BROADCAST_WORKLOADS } from '../../../domain/model/claims/broadcast-claims.ts';
import { MAX_KEYS } from '../../../domain/model/workload.ts';
import type { UnplannedOperation } from '../clients.ts';
import type { CheckParts } from '../steps/recovery-check.ts';
import type { Side, Written } from './values.ts';

const ATTEMPTS = 4;
const RETRY_MS = 250;

export interface WriteKind extends Pick<Written, 'channel' | 'f'> {
  readonly workload: string;
}

type OnAcknowledged = (written: Written) => void;

export class ValueWriter {
  readonly kinds: readonly WriteKind[];
  /** The number of values that are neither acknowledged nor given up. */
  open = 0;
  readonly #parts: Pick<CheckParts, 'run' | 'load'>;
  /** The load never touches these keys. */
  #nextKey = MAX_KEYS;

  constructor(parts: Pick<CheckParts, 'run' | 'load'>) {
    const { plan, quiescence } = parts.run;
    const hasDriver = quiescence.context.channels.some(({ isSystem }) => isSystem);
    this.#parts = parts;
    this.kinds = plan.workloads.flatMap(({ name: workload, channel }): WriteKind | [] => {
      if (workload === 'register') return { workload, channel, f: 'write' };
      if (workload === 'g-set') return hasDriver ? { workload, channel, f: 'add' } : [];
      return BROADCAST_WORKLOADS.includes(workload) ? { workload, channel, f: 'broadcast' } : [];
    });
  }

  /** Writes `count` new values, one after the other. A member that has only the key of its name writes one. */
  write(kind: WriteKind, writer: Side, count: number, onAcknowledged: OnAcknowledged, attempt = 1): void {
    const drawn = count > 0 && attempt <= ATTEMPTS && this.#parts.load.continuous?.draw(kind, writer.name);
    if (!drawn) return;
    const { channel, f } = kind;
    const { key: drawnKey, value = null } = f === 'write' ? fieldsOf(drawn.value) : { key: '', value: drawn.value };
    const hasOneKey = drawnKey === writer.name;
    const key = f !== 'write' ? undefined : hasOneKey ? writer.name : `k${this.#nextKey++}`;
    this.#send(key === undefined ? drawn : { ...drawn, value: { key, value } }, (isServed) => {
      if (isServed) onAcknowledged({ channel, f, key, value, writer });
      const left = !isServed ? count : hasOneKey ? 0 : count - 1;
      this.write(kind, writer, left, onAcknowledged, attempt + Number(!isServed));
    });
  }

  /** Overwrites or deletes a key. It is tried once, since a failed attempt may still take effect after the next. */
  change({ channel, key = '' }: Written, f: 'write' | 'delete', writer: Side, onAcknowledged: OnAcknowledged): void {
    const drawn = this.#parts.load.continuous?.draw({ workload: 'register', channel, f: 'write' }, writer.name);
    if (drawn === undefined) return;
    const value = f === 'write' ? (fieldsOf(drawn.value).value ?? null) : null;
    this.#send({ ...drawn, f, value: f === 'write' ? { key, value } : { key } }, (isServed) => {
      if (isServed) onAcknowledged({ channel, f: 'write', key, value, writer });
    });
  }

  #send(operation: UnplannedOperation, onEnd: (isServed: boolean) => void): void {
    const { run, load } = this.#parts;
    if (run.phase !== 'load') return;
    this.open++;
    load.clients?.send(operation, (outcome) =>
      run.after(outcome.type === 'ok' ? 0 : RETRY_MS, () => {
        onEnd(outcome.type === 'ok');
        this.open--;
      }),
    );
  }
}
