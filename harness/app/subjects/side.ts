import type { RunRequest } from '../options/run-request.ts';
import type { Subject } from './subject.ts';

/** One side of a comparison or of an upgrade, with its subject loaded. */
export interface Baseline {
  readonly subject: Subject;
  readonly request: RunRequest;
}
