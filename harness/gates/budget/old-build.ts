/** What the old build has shown in any scenario. A scenario's own control may be a single run. */
import type { SummarizedRun } from '../../slo/summary.ts';

export class OldBuild {
  /** The labels of its violations. */
  readonly failures = new Set<string>();
  /** The templates of its warnings. */
  readonly warnings = new Set<string>();
}

export const warningsIn = (runs: readonly SummarizedRun[]): Set<string> =>
  new Set(
    runs.flatMap(({ logs }) =>
      (logs?.messages ?? []).flatMap(({ level, template }) => (level === 'warning' ? template : [])),
    ),
  );
