/** What the builds have shown in any scenario. One scenario alone may have only a single run of each. */
import { kindKey } from '../../../domain/model/recorded/run-logs.ts';
import type { Side } from '../../../domain/slo/decision/signal.ts';
import type { SummarizedRun } from '../../../domain/slo/summary.ts';

export class SharedEvidence {
  /** The labels of the old build's violations. */
  readonly oldFailures = new Set<string>();
  readonly #kinds = { before: new Set<string>(), after: new Set<string>() };

  /**
   * Takes the messages of one scenario. The returned function lists the kinds that only one build has logged there, and
   * that the other has so far logged in another scenario.
   */
  addLogs(runs: Readonly<Record<Side, readonly SummarizedRun[]>>): () => string[] {
    const add = (side: Side): Set<string> => {
      const own = new Set(runs[side].flatMap(({ logs }) => logs?.messages.map(kindKey) ?? []));
      for (const key of own) this.#kinds[side].add(key);
      return own;
    };
    const [before, after] = [add('before'), add('after')];
    const oneSided = [...before, ...after].filter((key) => before.has(key) !== after.has(key));
    return () => oneSided.filter((key) => this.#kinds.before.has(key) && this.#kinds.after.has(key));
  }
}
