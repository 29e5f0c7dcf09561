/** Collects the runs of both sides in which each kind of message occurs. */
import { commonTemplates } from '../../facts/logs/templates.ts';
import { kindKey, type LogKind, type LogMessage, mergeMessages } from '../../model/recorded/run-logs.ts';
import type { SelectedRuns } from '../compared-runs.ts';

/** Each side has its messages by the index of their run. */
export interface Occurrences extends LogKind {
  readonly before: Map<number, LogMessage>;
  readonly after: Map<number, LogMessage>;
}

const MIN_VARIANTS = 3;

export function occurrencesIn(selected: SelectedRuns): Occurrences[] {
  // A message with a random name in it would be of another kind in every run, and so never significant.
  const lone = collect(selected, new Map()).filter(({ before, after }) => before.size <= 1 && after.size <= 1);
  const common = [...commonTemplates(lone, MIN_VARIANTS)].map(([kind, template]) => [kindKey(kind), template] as const);
  return collect(selected, new Map(common));
}

function collect(selected: SelectedRuns, templates: ReadonlyMap<string, string>): Occurrences[] {
  const all = new Map<string, Occurrences>();
  for (const side of ['before', 'after'] as const) {
    for (const [run, { logs }] of selected[side].entries()) {
      for (const message of logs?.messages ?? []) {
        const { level, frame, template } = message;
        const kind = { level, frame, template: templates.get(kindKey(message)) ?? template };
        const runs = all.getOrInsertComputed(kindKey(kind), () => ({ ...kind, before: new Map(), after: new Map() }))[
          side
        ];
        const known = runs.get(run);
        runs.set(run, known === undefined ? message : mergeMessages(known, message));
      }
    }
  }
  return [...all.values()];
}
