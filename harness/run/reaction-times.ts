/**
 * What runs have shown about how soon the subject reacts to a fault. The real clusters of one command share it, so that
 * a scenario with only brief faults need not wait out the bound in each run.
 */
import { isFullPartition, type PlannedFault, processOf } from '../../nemesis/registry.ts';
import { median } from '../../util/statistics.ts';

/** Only a timeout detects these faults. A closed connection or a farewell can give others away sooner. */
const SILENCE = 'silence';
/** The median is of this many latest detections. */
const KEPT = 101;

const classOf = (fault: PlannedFault): string =>
  isFullPartition(fault) || processOf(fault)?.action === 'pause' ? SILENCE : fault.type;

export class ReactionTimes {
  /** The types of fault to which no member reacted for a whole bound. */
  readonly ignoredTypes = new Set<string>();
  readonly #byClass = new Map<string, { readonly all: readonly number[]; readonly typical: number }>();

  /** Takes a time as a fraction of the bound of detection, since scenarios may have different timeouts. */
  addDetection(fault: PlannedFault, fraction: number): void {
    const all = [...(this.#byClass.get(classOf(fault))?.all ?? []), fraction].slice(-KEPT);
    this.#byClass.set(classOf(fault), { all, typical: median(all) });
  }

  /** Returns the typical detections of silences and of such faults, as far as they were measured. */
  typicalFor(fault: PlannedFault): number[] {
    return [SILENCE, classOf(fault)].flatMap((key) => this.#byClass.get(key)?.typical ?? []);
  }
}
