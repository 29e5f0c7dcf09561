/** The entries of one membership protocol's views, from whichever kind of observation it reports them by. */

import type { CheckedChannel } from '../../model/claims/channel-claims.ts';
import type { ObserveLine } from '../../model/history.ts';
import type { Timeline } from '../timeline.ts';
import type { ViewHistory } from '../views.ts';
import { Addresses } from './addresses.ts';
import type { EntrySource } from './entries.ts';
import { ReportedEntries } from './reported-entries.ts';
import { StatusEntries } from './status-entries.ts';

export class EntryHistory {
  /** From `entry` lines. */
  readonly reported: ReportedEntries;
  readonly addresses: Addresses;
  /** The operator steps that took effect, in order. */
  readonly steps: Extract<ObserveLine, { kind: 'operator' }>[] = [];
  /** False if the history's header says that it has no `forget` lines. */
  areRemovalsRecorded = true;
  readonly #lifecycle: ReportedEntries;
  readonly #statuses: StatusEntries;
  readonly #views: ViewHistory;
  readonly #channel: CheckedChannel;

  constructor(channel: CheckedChannel, views: ViewHistory, timeline: Timeline) {
    this.reported = new ReportedEntries(timeline);
    this.addresses = new Addresses(this.reported, timeline);
    this.#lifecycle = new ReportedEntries(timeline);
    this.#statuses = new StatusEntries(views, timeline);
    this.#views = views;
    this.#channel = channel;
  }

  add(line: ObserveLine): void {
    if (line.kind === 'entry') {
      this.reported.add(line.member, line);
      this.addresses.add(line);
    } else if (line.kind === 'forget') this.#statuses.forget(line);
    else if (line.kind === 'lifecycle') this.#lifecycle.addLifecycle(line);
    else if (line.kind === 'operator' && line.refused === undefined && line.aborted !== true) this.steps.push(line);
    // A member of the lifecycle that announces itself starts a new incarnation, which knows nobody.
    else if (line.kind === 'status' && line.status === 'alive') this.#lifecycle.clear(line.member, line.time);
  }

  /** Undefined if the history does not show the entries. */
  get source(): EntrySource | undefined {
    if (!this.reported.isEmpty) return this.reported;
    if (!this.#lifecycle.isEmpty) return this.#lifecycle;
    const isObserved = this.#views.isPreformed || this.#views.logs.length > 0;
    const { isSystem, retentionMs } = this.#channel;
    // A real system's status lines do not account for all entries, nor do those of a protocol without its removals.
    const areComplete = isSystem !== true && (retentionMs === undefined || this.areRemovalsRecorded);
    return isObserved && areComplete ? this.#statuses : undefined;
  }
}
