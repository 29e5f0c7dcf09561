/** The roles that members reported over time, and when one took over a role. */

import type { ObservedRole } from '../../impl/protocol.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import type { ObserveLine } from '../model/history.ts';
import { endOf } from './timeline/uptimes.ts';
import type { Timeline } from './timeline.ts';

interface RoleTakeover {
  readonly role: string;
  /** ns */
  readonly at: number;
}

export class RoleChanges {
  readonly #takeovers: RoleTakeover[] = [];
  /** The roles that each member reported, at each change. */
  readonly #reports = new Map<string, { readonly at: number; readonly roles: readonly string[] }[]>();

  add({ member, time, roles }: Extract<ObserveLine, { kind: 'roles' }>): void {
    const reports = this.#reports.getOrInsertComputed(member, () => []);
    const before = reports.at(-1)?.roles;
    reports.push({ at: time, roles });
    // A member's first report states its initial roles, which is not a change.
    if (before === undefined) return;
    for (const role of roles) if (!before.includes(role)) this.#takeovers.push({ role, at: time });
  }

  /** Returns the roles that any member took over within [from, until], in ns. Undefined if no member reports roles. */
  within(from: number, until: number): readonly string[] | undefined {
    if (this.#reports.size === 0) return undefined;
    return [...new Set(this.#takeovers.filter(({ at }) => from <= at && at <= until).map(({ role }) => role))];
  }

  /** A role ends with the first report that lacks it, or with the process. */
  periods({ actualUptimes }: Timeline): ObservedRole[] {
    const periods = [...this.#reports].flatMap(([member, all]) =>
      (actualUptimes.get(member) ?? []).flatMap((uptime) => {
        const reports = all.filter(({ at }) => uptime.from <= at && at <= endOf(uptime));
        return reports.flatMap(({ at, roles }, index) =>
          roles
            .filter((role) => !reports[index - 1]?.roles.includes(role))
            .map((role) => {
              const until = reports.find((later) => later.at > at && !later.roles.includes(role))?.at ?? endOf(uptime);
              return { member, role, fromMs: at / NS_PER_MS, untilMs: until / NS_PER_MS };
            }),
        );
      }),
    );
    return periods.sort((a, b) => a.fromMs - b.fromMs);
  }

  /** Returns the member's role at `time`, in ns. Undefined if it reported none or several. */
  roleOf(member: string, time: number): string | undefined {
    const reports = this.#reports.get(member);
    const [role, ...otherRoles] = (reports?.findLast(({ at }) => at <= time) ?? reports?.[0])?.roles ?? [];
    return otherRoles.length === 0 ? role : undefined;
  }
}
