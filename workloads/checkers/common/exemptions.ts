/** The members and intervals of a run to which a claim does not apply. */

import { type Intervals, mergeIntervals, overlaps } from '../../../domain/facts/timeline/intervals.ts';
import type { ExemptionCause } from '../../../domain/model/results/exemption.ts';
import type { ExemptionRecord } from '../../../domain/model/verdict.ts';
import type { Exemption } from '../../../impl/protocol.ts';
import { names, seconds } from '../../../util/format.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';

export interface AppliedExemption extends Exemption {
  /** Defaults to `event`. */
  readonly cause?: ExemptionCause | undefined;
}

/** How many reasons a result cites, and how many intervals for each. */
const MAX_CITED = 3;

const intervalsOf = (list: readonly Exemption[]): Intervals =>
  mergeIntervals(
    list.map(({ fromMs, untilMs = Infinity }) => [Math.round(fromMs * NS_PER_MS), Math.round(untilMs * NS_PER_MS)]),
  );

export class Exemptions {
  readonly list: readonly AppliedExemption[];
  /** When any member is exempt, ns. This is for data that all members share. */
  readonly ofAny: Intervals;
  readonly #named: ReadonlySet<string>;
  readonly #intervals = new Map<string, Intervals>();

  constructor(list: readonly AppliedExemption[] = []) {
    this.list = list.filter(({ members, fromMs, untilMs = Infinity }) => members?.length !== 0 && fromMs < untilMs);
    this.ofAny = intervalsOf(this.list);
    this.#named = new Set(this.list.flatMap(({ members = [] }) => members));
  }

  /**
   * Returns when one of these members is exempt (ns), or without members, when all are. Equal calls return the same
   * object.
   */
  of(...members: readonly string[]): Intervals {
    if (this.#named.size === 0) return this.ofAny;
    const named = members.filter((member) => this.#named.has(member));
    return this.#intervals.getOrInsertComputed(named.join(' '), () =>
      intervalsOf(this.list.filter((one) => one.members?.some((member) => named.includes(member)) ?? true)),
    );
  }

  /** Whether one of the members is exempt at some time in [from, until], ns. */
  covers(members: readonly string[], from: number, until = from): boolean {
    if (this.list.length === 0) return false;
    return overlaps(this.of(...members), from, until);
  }

  /** Returns when the last exemption of these members ended, ns; 0 if they have none. */
  endFor(members: Iterable<string>): number {
    return this.of(...members).at(-1)?.[1] ?? 0;
  }

  /** Returns them for a result, with adjoining intervals of the same kind merged. */
  records(): ExemptionRecord[] {
    const alike = Map.groupBy(this.list, ({ cause, why, members, writes }) =>
      JSON.stringify([cause, why, members, writes?.key]),
    );
    return [...alike.values()].flatMap((list) => {
      const { cause = 'event', why, members, writes } = list[0] as AppliedExemption;
      return intervalsOf(list).map(([from, until]) => ({
        cause,
        why,
        ...(members && { members }),
        ...(writes?.key !== undefined && { key: writes.key }),
        fromMs: Math.max(0, from) / NS_PER_MS,
        ...(until < Infinity && { untilMs: until / NS_PER_MS }),
      }));
    });
  }

  /** Cites the reasons, each with its members and intervals. Undefined if nothing is exempt. */
  describe(): string | undefined {
    const byReason = Map.groupBy(this.list, (one) => one.why);
    const cited = [...byReason].map(([why, list]) =>
      list.some(isWholeRun) ? why : `${why}; exempt: ${firstFew(describeScopes(list), ' and ')}`,
    );
    return cited.length === 0 ? undefined : firstFew(cited, '; ');
  }
}

export const NO_EXEMPTIONS = new Exemptions();

export const wholeRun = (cause: ExemptionCause, why: string): AppliedExemption => ({
  cause,
  why,
  fromMs: Number.NEGATIVE_INFINITY,
});

export const isWholeRun = ({ members, fromMs, untilMs = Infinity }: Exemption): boolean =>
  members === undefined && fromMs === -Infinity && untilMs === Infinity;

/** Returns one phrase for each interval in which some members are exempt. Those that are not cited are empty. */
function describeScopes(list: readonly Exemption[]): string[] {
  return intervalsOf(list).map(([from, until], index) => {
    if (index >= MAX_CITED) return '';
    const within = list.filter(
      ({ fromMs, untilMs = Infinity }) => fromMs * NS_PER_MS < until && untilMs * NS_PER_MS > from,
    );
    const who = within.some(({ members }) => members === undefined)
      ? 'all members'
      : names([...new Set(within.flatMap(({ members = [] }) => members))]);
    return `${who} from ${seconds(Math.max(0, from))} ${until === Infinity ? 'on' : `to ${seconds(until)}`}`;
  });
}

function firstFew(items: readonly string[], separator: string): string {
  const more = items.length > MAX_CITED ? [`${items.length - MAX_CITED} more`] : [];
  return [...items.slice(0, MAX_CITED), ...more].join(separator);
}
