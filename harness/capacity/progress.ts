import { type Point, pointText } from './load.ts';
import type { RunSpec } from './run-spec.ts';

/** Numbers the runs of one call, whose total is known only roughly. */
export class Progress {
  readonly log: (line: string) => void;
  #started = 0;
  #expected = 0;

  constructor(log: (line: string) => void = () => undefined) {
    this.log = log;
  }

  /** Announces about how many runs are left. */
  expect(runs: number): void {
    this.#expected = this.#started + runs;
  }

  start(spec: Point & Partial<RunSpec>, sample = 1): void {
    const labels = [
      spec.kind === 'catch-up' && 'catch-up of a new member',
      spec.kind === 'confirmation' && 'confirmation',
      spec.awaitsTimers && 'long warm-up',
      spec.isInTurns && 'in turns',
      spec.isRepeat && 'repeated after an overload',
      sample > 1 && `sample ${sample}`,
    ].filter(Boolean);
    const what = pointText(spec) + (labels.length > 0 ? ` (${labels.join(', ')})` : '');
    this.#started++;
    this.log(`run ${this.#started} of about ${Math.max(this.#started, this.#expected)}: ${what}`);
  }
}
