/**
 * The quality of service of one membership protocol in a finished run, read from view-periods.ts. Metrics, anomalies,
 * checkers and reports all read it here. Each part is computed when it is first read.
 */

import { Accuracy } from './accuracy.ts';
import { type CrashDetection, detectionsOf, type PartitionDetection, partitionDetectionsOf } from './detections.ts';
import { type Rejoins, rejoinsOf } from './rejoins.ts';
import type { MembershipSource } from './source.ts';

export class DetectorQuality {
  readonly source: MembershipSource;
  /** Whether any member reported a status of another. Without that, nothing can be measured. */
  readonly isObserved: boolean;
  #detections: readonly CrashDetection[] | undefined;
  #partitionDetections: readonly PartitionDetection[] | undefined;
  #rejoins: Rejoins | undefined;
  #accuracy: Accuracy | undefined;

  constructor(source: MembershipSource) {
    this.source = source;
    const { isPreformed, logs } = source.views;
    this.isObserved = isPreformed || logs.some(({ observer, subject }) => observer !== subject);
  }

  get detections(): readonly CrashDetection[] {
    this.#detections ??= detectionsOf(this.source);
    return this.#detections;
  }

  get partitionDetections(): readonly PartitionDetection[] {
    this.#partitionDetections ??= partitionDetectionsOf(this.source);
    return this.#partitionDetections;
  }

  get rejoins(): Rejoins {
    this.#rejoins ??= rejoinsOf(this.source);
    return this.#rejoins;
  }

  get accuracy(): Accuracy {
    this.#accuracy ??= new Accuracy(this.source, this.rejoins);
    return this.#accuracy;
  }
}
