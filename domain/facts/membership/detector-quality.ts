/**
 * The quality of service of one membership protocol in a finished run. Metrics, anomalies, checkers and reports all
 * read it here. Each part is computed when it is first read.
 */

import { type Accuracy, accuracyOf } from './accuracy.ts';
import { type CrashDetection, detectionsOf } from './detections.ts';
import { type PartitionDetections, partitionDetectionsOf } from './partition-detections.ts';
import { type Rejoins, rejoinsOf } from './rejoins.ts';
import type { MembershipSource } from './source.ts';

export class DetectorQuality {
  readonly source: MembershipSource;
  /** Whether any member reported a status of another. Without that, nothing can be measured. */
  readonly isObserved: boolean;
  #detections: readonly CrashDetection[] | undefined;
  #partitionDetections: PartitionDetections | undefined;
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

  get partitionDetections(): PartitionDetections {
    this.#partitionDetections ??= partitionDetectionsOf(this.source);
    return this.#partitionDetections;
  }

  get rejoins(): Rejoins {
    this.#rejoins ??= rejoinsOf(this.source);
    return this.#rejoins;
  }

  get accuracy(): Accuracy {
    this.#accuracy ??= accuracyOf(this.source, this.rejoins);
    return this.#accuracy;
  }
}
