/** Faults that started or ended later than checkers allow for. The excess counts as a stall. */

import { formatDuration, names, plural, seconds } from '../../../util/format.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { AppliedLine } from '../../model/history.ts';
import { FAULT_MARGIN_MS } from '../../model/recorded/applied-faults.ts';
import type { Stall } from './stall-index.ts';

export const FAULT_INJECTOR = 'the fault injector';

const lateMsOf = ({ since, time }: AppliedLine): number => (time - since) / NS_PER_MS;

const isLate = (line: AppliedLine): boolean => line.status !== 'skipped' && lateMsOf(line) > FAULT_MARGIN_MS;

function describe(line: AppliedLine): string {
  const late = `${line.status === 'pending' ? 'over ' : ''}${formatDuration(lateMsOf(line))} late`;
  return `the ${line.event} of ${line.fault}, due at ${seconds(line.since)}, was ${late}`;
}

export function faultStallsIn(line: AppliedLine): Stall[] {
  if (!isLate(line)) return [];
  const [from, lostMs] = [line.since + FAULT_MARGIN_MS * NS_PER_MS, lateMsOf(line) - FAULT_MARGIN_MS];
  return [{ who: FAULT_INJECTOR, from, until: line.time, lostMs, lateFault: describe(line) }];
}

export class LateFaults {
  /** By fault: the change that took longest. */
  readonly #late = new Map<string, AppliedLine>();
  readonly #skipped: string[] = [];

  add(line: AppliedLine): void {
    const { fault } = line;
    if (line.status === 'skipped') {
      this.#skipped.push(fault);
      this.#late.delete(fault);
    } else if (isLate(line) && lateMsOf(line) >= lateMsOf(this.#late.get(fault) ?? line)) this.#late.set(fault, line);
  }

  /** Undefined if all were on time. */
  get text(): string | undefined {
    const [worst, ...others] = [...this.#late.values()].sort((a, b) => lateMsOf(b) - lateMsOf(a));
    const among = others.length === 0 ? '' : `, the worst of ${plural(this.#late.size, 'late fault')}`;
    const parts = [
      worst && `${describe(worst)}${among}`,
      this.#skipped.length > 0 && `hearsay skipped ${names(this.#skipped, 3)} to catch up`,
    ];
    return parts.filter(Boolean).join('; ') || undefined;
  }
}
