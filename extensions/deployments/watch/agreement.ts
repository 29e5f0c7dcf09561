/** Tracks whether the members' views agree on who is alive, and reports changes. */

import { missingEvidence } from '../../../domain/model/results/evidence.ts';
import { exitCodeFor } from '../../../domain/model/results/exit-code.ts';
import type { AnySystem } from '../../../domain/model/system.ts';
import { findDisagreement, type ViewDisagreement } from '../../../harness/adapters/driver/view-disagreement.ts';
import { formatDuration, names, plural } from '../../../util/format.ts';
import type { ResponseTracker } from './response-tracker.ts';

/** An ongoing disagreement about the same members is reported again only after this interval. */
const REPEAT_INTERVAL_MS = 10_000;

/** How long to wait for every member's first response. */
const FIRST_RESPONSE_TIMEOUT_MS = 10_000;

/** Members are polled sequentially, so a shorter disagreement may be an artefact of polling. */
const MIN_DISAGREEMENT_MS = 500;
/** The summary mentions a member that others did not list as alive for at least this long. */
const MIN_NOT_ALIVE_MS = 1000;

/** Times are in ms on a monotonic clock. */
export class Agreement {
  readonly #responses: ResponseTracker;
  readonly #system: Pick<AnySystem, 'name' | 'unlistedBecause'>;
  /** When the current disagreement began. Undefined while the views agree. */
  #differsSinceMs: number | undefined;
  /** The members that were responding during the latest disagreement. */
  #responders: readonly string[] = [];
  #lastReport = { about: '', text: '', atMs: 0 };
  #disagreements = 0;
  /** By member: since when others have not listed it as alive, and the longest such period. */
  readonly #notAliveSince = new Map<string, number>();
  readonly #longestNotAliveMs = new Map<string, number>();
  #longestMs = 0;

  constructor(responses: ResponseTracker, system: Pick<AnySystem, 'name' | 'unlistedBecause'>) {
    this.#responses = responses;
    this.#system = system;
  }

  /** Compares the current views, and returns a line to print if the agreement changed. */
  check(atMs: number): string | undefined {
    this.#trackNotAlive(atMs);
    // Do not compare views until every member has had time to respond.
    if (this.#responses.isAwaitingFirstViews && atMs - this.#responses.startMs < FIRST_RESPONSE_TIMEOUT_MS)
      return undefined;
    const { dispute, tookMs } = this.#compare(atMs);
    if (dispute !== undefined) return this.#report(dispute, atMs);
    const text = this.#agreementText(atMs);
    const textWithDuration = tookMs < MIN_DISAGREEMENT_MS ? text : `${text} (again, after ${roughDuration(tookMs)})`;
    return this.#report({ about: text, text: textWithDuration }, atMs);
  }

  /** Summarizes the whole watch. `boundMs` is the time within which the system claims to converge, if that is known. */
  end(atMs: number, boundMs: number | undefined): { readonly text: string; readonly exitCode: number } {
    const responses = this.#responses;
    const { dispute } = this.#compare(atMs);
    const differsForMs = atMs - (this.#differsSinceMs ?? atMs);
    const describeGap = (member: string): string => `${member} for ${formatDuration(responses.missedMs(member, atMs))}`;
    const missing = this.#missingEvidence(atMs, describeGap);
    const responding = responses.membersIn('usable', atMs);
    const late = responding.filter((member) => responses.missedMs(member, atMs) > 0);
    const alwaysAgreed = this.#disagreements === 0 && late.length === 0;
    const parts: string[] = [];
    if (dispute !== undefined) {
      parts.push(`members have disagreed for ${roughDuration(differsForMs)}: ${dispute.text}`);
      if (boundMs === undefined) parts.push('the convergence bound rests on settings that could not be read');
      else parts.push(`${this.#system.name} guarantees convergence within ${formatDuration(boundMs)}`);
    }
    if (missing !== undefined) parts.push(missing);
    if (dispute === undefined && responding.length > 1) {
      const all = responding.length === 2 ? 'both' : `all ${responding.length}`;
      const who = `${missing === undefined ? all : `the other ${responding.length}`} members`;
      parts.push(`${who} ${alwaysAgreed ? 'agreed throughout' : 'agree at the end'}`);
    }
    if (this.#disagreements > (dispute === undefined ? 0 : 1)) {
      const longestMs = Math.max(this.#longestMs, differsForMs);
      parts.push(`${plural(this.#disagreements, 'disagreement')}, the longest ${roughDuration(longestMs)}`);
    }
    if (late.length > 0) parts.push(`earlier, no response from ${names(late.map(describeGap))}`);
    this.#trackNotAlive(atMs);
    // Unresponsive and disputed members are already reported above.
    const notAlive = [...this.#longestNotAliveMs].filter(
      ([member, ms]) => ms >= MIN_NOT_ALIVE_MS && dispute === undefined && responding.includes(member),
    );
    if (notAlive.length > 0)
      parts.push(
        `others did not list ${names(notAlive.map(([member, ms]) => `${member} as alive for ${roughDuration(ms)}`))}`,
      );
    const isConclusive = missing === undefined && dispute === undefined;
    const exitCode = exitCodeFor({ invalid: differsForMs > (boundMs ?? Infinity), unknown: !isConclusive });
    return { text: `${parts.join('; ')} (${responses.countText(atMs)})`, exitCode };
  }

  #trackNotAlive(atMs: number): void {
    const views = this.#responses.views(atMs);
    for (const name of this.#responses.members) {
      const isNotAlive = views.some(({ member, view }) => member !== name && name in view && view[name] !== 'alive');
      const since = this.#notAliveSince.get(name);
      if (since !== undefined)
        this.#longestNotAliveMs.set(name, Math.max(this.#longestNotAliveMs.get(name) ?? 0, atMs - since));
      if (!isNotAlive) this.#notAliveSince.delete(name);
      else if (since === undefined) this.#notAliveSince.set(name, atMs);
    }
  }

  /**
   * Updates the disagreement state. `tookMs` is how long it lasted, or 0 if it ended only because a member stopped
   * responding.
   */
  #compare(atMs: number): { readonly dispute: ViewDisagreement | undefined; readonly tookMs: number } {
    const responding = this.#responses.membersIn('usable', atMs);
    const dispute = findDisagreement(this.#responses.views(atMs));
    const tookMs = atMs - (this.#differsSinceMs ?? atMs);
    if (dispute === undefined) {
      this.#differsSinceMs = undefined;
      this.#longestMs = Math.max(this.#longestMs, tookMs);
      return { dispute, tookMs: this.#responders.every((member) => responding.includes(member)) ? tookMs : 0 };
    }
    if (this.#differsSinceMs === undefined) {
      this.#disagreements++;
      this.#differsSinceMs = atMs;
    }
    this.#responders = responding;
    return { dispute, tookMs };
  }

  /**
   * Returns the text if it is about other members than the last report, or if an ongoing disagreement changed and
   * `REPEAT_INTERVAL_MS` has passed.
   */
  #report({ about: subject, text }: ViewDisagreement, atMs: number): string | undefined {
    const last = this.#lastReport;
    const isRepeat = text === last.text || this.#differsSinceMs === undefined || atMs - last.atMs < REPEAT_INTERVAL_MS;
    if (subject === last.about && isRepeat) return undefined;
    this.#lastReport = { about: subject, text, atMs };
    return text;
  }

  #agreementText(atMs: number): string {
    const { members } = this.#responses;
    const [first, ...others] = this.#responses.views(atMs);
    const missing = this.#missingEvidence(atMs);
    if (first === undefined) {
      return this.#responses.membersIn('unlisted', atMs).length === 0 ? 'no member responds' : (missing ?? '');
    }
    const { view } = first;
    const notAlive = Object.keys(view).filter((name) => view[name] !== 'alive');
    const parts = [`${plural(Object.keys(view).length - notAlive.length, 'member')} alive`];
    for (const name of notAlive) parts.push(`${name} is ${view[name]}`);
    if (missing !== undefined) parts.push(missing);
    const who = missing === undefined ? 'all agree' : `${others.length + 1} of ${members.length} agree`;
    return `${others.length === 0 ? `only ${first.member} responds` : who}: ${parts.join('; ')}`;
  }

  /**
   * Returns members that appear in views but are not polled. If no listed name matches a polled member, returns only
   * their count.
   */
  #unpolled(atMs: number): string[] {
    const { members } = this.#responses;
    const views = this.#responses.views(atMs).map(({ view }) => Object.entries(view));
    const listed = new Set(views.flat().flatMap(([name, status]) => (status === 'left' ? [] : [name])));
    if (members.some((name) => listed.has(name))) return [...listed].filter((name) => !members.includes(name)).sort();
    return listed.size > members.length ? [plural(listed.size - members.length, 'more member')] : [];
  }

  /**
   * Returns the evidence that is missing to conclude that all members agree. `unlisted` members respond, but are absent
   * from their own view.
   */
  #missingEvidence(atMs: number, describe: (member: string) => string = (member) => member): string | undefined {
    const { members } = this.#responses;
    const [silent, unlisted] = (['silent', 'unlisted'] as const).map((state) => this.#responses.membersIn(state, atMs));
    const missing = missingEvidence('agreed', {
      members: members.length,
      silent: (silent ?? []).map(describe),
      unlisted,
      unpolled: this.#unpolled(atMs),
    });
    const why = unlisted?.length === 0 ? undefined : this.#system.unlistedBecause;
    return missing === undefined || why === undefined ? missing : `${missing} (${why})`;
  }
}

/** Formats a disagreement's duration coarsely: sequential polling makes it uncertain by half a second. */
function roughDuration(ms: number): string {
  if (ms < 500) return 'less than 1 s';
  return ms < 1500 ? 'about 1 s' : `about ${formatDuration(Math.round(ms / 1000) * 1000)}`;
}
