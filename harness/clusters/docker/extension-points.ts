import type Docker from 'dockerode';
import { ExtensionPoint } from '../../../domain/model/extension-point.ts';

/** The label of the volume that has the record of a run on the user's own containers. */
export const RECORD_LABEL = 'hearsay.attached';

export interface RestoredContainers {
  /** Those that were down, and were started. */
  readonly started: number;
  readonly verified: number;
  /** What could not be restored, with the reasons. */
  readonly failed: readonly string[];
}

/** Restores the user's containers from the record of a run whose controller has exited. */
export const ATTACHED_RUNS = new ExtensionPoint<
  (engine: Docker, run: string, record: string) => Promise<RestoredContainers>
>('support for attached clusters');
