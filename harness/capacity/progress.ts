import { roughDuration } from '../../util/format.ts';
import { type Point, pointText } from './load.ts';
import type { RunSpec } from './run-spec.ts';

const REPEAT_EVERY_MS = 60_000;

/** Numbers the runs of one call, whose total is known only roughly. */
export class Progress {
  readonly log: (line: string) => void;
  #started = 0;
  #expected = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(log: (line: string) => void = () => undefined) {
    this.log = log;
  }

  /** Announces about how many runs are left. */
  expect(runs: number): void {
    this.#expected = this.#started + runs;
  }

  /** With `endMs`, a time of `performance.now`, the line has the time left, and is repeated until `end`. */
  start(spec: Point & Partial<RunSpec>, sample = 1, endMs = Infinity): void {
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
    const line = `run ${this.#started} of about ${Math.max(this.#started, this.#expected)}: ${what}`;
    const show = (): void =>
      this.log(endMs === Infinity ? line : `${line}; at most ${roughDuration(endMs - performance.now())} left`);
    this.end();
    show();
    if (endMs < Infinity) this.#timer = setInterval(show, REPEAT_EVERY_MS).unref();
  }

  end(): void {
    clearInterval(this.#timer);
  }
}
