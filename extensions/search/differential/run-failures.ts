/**
 * The failures of one run, by signatures that are fine enough that a known failure hides no other, and that survive
 * edits of the code.
 */

import type { MemberLogs } from '../../../domain/facts/logs/member-logs.ts';
import { templateOf, withoutClosures } from '../../../domain/facts/logs/templates.ts';
import type { HistoryLine } from '../../../domain/model/history.ts';
import { describeExitReason, parseExitReason } from '../../../domain/model/recorded/exit-reason.ts';
import { causesFirst } from '../../../domain/model/results/harm.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import { formatTimestamp } from '../../../util/format.ts';
import { undecidedProperties } from '../tally.ts';
import { violatedProperties } from '../trial.ts';
import type { RunFailure } from './pair.ts';

export const NO_CRASH = 'no-crash';
const DEADLOCK = `${NO_CRASH}: deadlock`;

type Entry = readonly [signature: string, failure: RunFailure];

const nameOf = ({ channel, name }: PropertyResult): string => (channel === undefined ? name : `${channel}/${name}`);

export class RunFailures {
  readonly #logs: MemberLogs;
  /** A checker keeps only one witness of each form. */
  readonly #crashes: Entry[] = [];

  constructor(logs: MemberLogs) {
    this.#logs = logs;
  }

  line(line: HistoryLine): void {
    if (line.type !== 'member' || line.event !== 'crash') return;
    const { isUnexpected, cause, detail } = parseExitReason(line.reason);
    const panic = this.#logs.takePanic(line.member);
    if ((!isUnexpected && cause !== 'timeout') || cause === 'downed') return;
    const summary = `${line.member} crashed at ${formatTimestamp(line.time)}: ${describeExitReason(line.reason ?? '')}`;
    const failure = { verdict: 'invalid', property: NO_CRASH, summary, atMs: line.time / 1e6 } as const;
    // One wrong lock order forms cycles with many callers. Each may be too rare to confirm, so they also count together.
    const signatures =
      cause === 'deadlock'
        ? [DEADLOCK, `${DEADLOCK}: ${templateOf(withoutClosures(detail), Infinity)}`]
        : [`${NO_CRASH}: ${panic ?? templateOf(describeExitReason(detail))}`];
    for (const signature of signatures) this.#crashes.push([signature, failure]);
  }

  /** Crashes come first, since other failures follow from them. */
  end(properties: readonly PropertyResult[]): Map<string, RunFailure> {
    const violated = violatedProperties(causesFirst(properties));
    const crashes = violated.some(({ name }) => name === NO_CRASH) ? this.#crashes : [];
    const others = violated.filter(({ name }) => name !== NO_CRASH || crashes.length === 0).flatMap(violationsOf);
    const undecided = undecidedProperties(properties).map((result): Entry => {
      const property = nameOf(result);
      return [`${property} is unknown`, { verdict: 'unknown', property, summary: result.reason }];
    });
    return new Map([...crashes, ...others, ...undecided]);
  }
}

export function violationsOf(result: PropertyResult): Entry[] {
  const property = nameOf(result);
  const causes = (result.details?.causes ?? []) as readonly string[];
  const forms = result.forms?.length ? result.forms : [{ form: undefined, witness: result.witness }];
  return forms.flatMap(({ form, witness }) => {
    const kind = form === undefined ? property : `${property} (${form})`;
    const times = (witness?.lines ?? []).flatMap((line) => (line as { readonly time?: number } | null)?.time ?? []);
    const atMs = times.length === 0 ? undefined : Math.max(...times) / 1e6;
    const failure = { verdict: 'invalid', property, summary: witness?.summary ?? result.reason, atMs } as const;
    const signatures = causes.length === 0 ? [kind] : causes.map((cause) => `${kind}: ${withoutClosures(cause)}`);
    return signatures.map((signature): Entry => [signature, failure]);
  });
}
