/** The playback page of a run. It is written next to the report, which links to points in time in it. */
import { readFileSync } from 'node:fs';
import type { Facts } from '../../domain/facts/facts.ts';
import type { HistoryLine } from '../../domain/model/history.ts';
import type { Plan } from '../../domain/model/plan.ts';
import type { RunVerdict } from '../../domain/model/verdict.ts';
import { programPath } from '../../harness/host/program-path.ts';
import { UnavailableError } from '../../util/errors.ts';
import { playPage } from './view/document.ts';
import { PlaybackLineFilter } from './view/stored-run.ts';

/** About 2 MB. For a larger run the page is written only on request, by `hearsay play RUN`. */
const MAX_LINES = 10_000;

export class PlaybackRecorder {
  readonly #filter = new PlaybackLineFilter(MAX_LINES);

  line(line: HistoryLine): void {
    this.#filter.add(line);
  }

  /**
   * Renders the page. Undefined if the run has no view changes or too many lines, or is a passing run in a batch, which
   * is rarely opened.
   */
  page(plan: Plan, verdict: RunVerdict, { views }: Facts): string | undefined {
    if (this.#filter.isTruncated || [...views.values()].every(({ logs }) => logs.length === 0)) return undefined;
    const [header] = this.#filter.lines;
    if (header?.type === 'environment' && header.run !== undefined && verdict.verdict === 'valid') return undefined;
    const script = playScript();
    return script && playPage(script, { lines: this.#filter.lines, plan: { ...plan, operations: [] }, verdict });
  }
}

/** Reads the player bundle. Undefined in a standalone bundle of hearsay, such as a search Job in Kubernetes. */
function playScript(): string | undefined {
  try {
    return readFileSync(programPath('play.js'), 'utf8');
  } catch (error) {
    if (error instanceof UnavailableError) return undefined;
    throw error;
  }
}
