/** Looks for values at members. Its reads are not in the history, so they count in no metric. */

import { fieldsOf } from '../../../domain/facts/data-fields.ts';
import { HAS_BROADCAST, HAS_NUMBER } from '../../../domain/model/recorded/checkpoint.ts';
import type { Data } from '../../../impl/protocol.ts';
import type { CheckParts } from '../steps/recovery-check.ts';
import type { Lookup, Written } from './values.ts';

const READS_IN_FLIGHT = 4;
const RETRY_MS = 250;

type Parts = Pick<CheckParts, 'run' | 'load'>;

/** Calls `onEnd` once, with undefined if the member does not answer. */
export function readValue(
  { run, load }: Parts,
  member: string,
  { channel, f, key = '', value }: Written,
  onEnd: (found: Data | undefined) => void,
): void {
  let isOpen = true;
  const end = (found?: Data): void => {
    if (isOpen) onEnd(found);
    isOpen = false;
  };
  run.after(run.plan.operationTimeoutMs, end);
  if (run.phase !== 'load' || !run.members.isUp(member)) return;
  const query = { write: 'read', add: HAS_NUMBER, broadcast: HAS_BROADCAST }[f];
  load.admin?.send(member, channel, query, f === 'write' ? { key } : value, (outcome) => {
    if (outcome.type !== 'ok') end();
    else if (f === 'write') end(fieldsOf(outcome.value).value ?? null);
    else end(outcome.value === true ? value : null);
  });
}

/** Reads each value until it is found. `onProgress` hears of each first answer, and of each find. Returns a stop. */
export function keepReading(parts: Parts, lookups: readonly Lookup[], onProgress: () => void): () => void {
  const { run } = parts;
  const answered = new Set<Lookup>();
  let isStopped = false;
  const readNext = (queue: Lookup[], retries: Lookup[]): void => {
    if (isStopped || run.phase !== 'load') return;
    const lookup = queue.pop();
    if (lookup === undefined) {
      if (retries.length > 0) run.after(RETRY_MS, () => readNext(retries, []));
      return;
    }
    readValue(parts, lookup.reader.name, lookup.written, (found) => {
      if (isStopped) return;
      lookup.isFound = found === lookup.written.value;
      if (lookup.isFound || (found !== undefined && !answered.has(lookup))) onProgress();
      if (found !== undefined) answered.add(lookup);
      if (!lookup.isFound) retries.push(lookup);
      readNext(queue, retries);
    });
  };
  for (const queue of Map.groupBy(lookups, ({ reader }) => reader).values())
    for (let reader = 0; reader < READS_IN_FLIGHT; reader++) readNext(queue, []);
  return () => {
    isStopped = true;
  };
}
