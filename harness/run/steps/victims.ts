/** Chooses the victims of a step among the members of that moment, and remembers those of earlier steps. */

import { groupByMember } from '../../../domain/model/plans/groups.ts';
import type { Selection, Selector } from '../../../domain/model/plans/steps.ts';
import type { Random } from '../../../impl/protocol.ts';
import type { LinkBlock } from '../../../nemesis/contract/fault.ts';
import type { Version } from '../../../nemesis/contract/nemesis.ts';
import { blockedLinksOf, type PartitionShape, supportsShape } from '../../../nemesis/partition.ts';
import { inGroupOrder, linksOfSelection, victimCountOf } from '../../../nemesis/targets.ts';
import { nameList } from '../../../util/member-names.ts';
import type { RoleHolders } from '../role-holders.ts';
import type { RunState } from '../run-state.ts';
import type { Turns } from './victim-turns.ts';

export interface Chosen {
  readonly members: readonly string[];
  readonly links: readonly LinkBlock[];
  /** The members whose turn this is, if they are not the victims. */
  readonly drawn?: readonly string[] | undefined;
}

export class Victims {
  readonly #run: RunState;
  readonly #roles: RoleHolders;
  readonly #byLabel = new Map<string, readonly string[]>();
  readonly #byFault = new Map<string, readonly string[]>();

  constructor(run: RunState, roles: RoleHolders) {
    this.#run = run;
    this.#roles = roles;
  }

  remember(members: readonly string[], faults: readonly string[], label: string | undefined): void {
    if (label !== undefined) this.#byLabel.set(label, members);
    for (const id of faults) this.#byFault.set(id, members);
  }

  named(label: string): readonly string[] | undefined {
    return this.#byLabel.get(label);
  }

  /** Whether the fault has victims, and all are among these members. */
  hitsOnly(fault: string, members: readonly string[]): boolean {
    const victims = this.#byFault.get(fault) ?? [];
    return victims.length > 0 && victims.every((name) => members.includes(name));
  }

  /** Returns why waiting cannot help the selection to match, or undefined if it may. */
  whyNever(selection: Selection): string | undefined {
    if ('shape' in selection) return undefined;
    const { present, future } = this.#run.members;
    for (const { names = [], victimsOf = [] } of [selection.members, selection.peers ?? {}]) {
      const all = [...names, ...victimsOf.flatMap((label) => this.#byLabel.get(label) ?? [])];
      const isKnown = all.length > 0 && victimsOf.every((label) => this.#byLabel.has(label));
      if (isKnown && !all.some((name) => present.includes(name) || future.includes(name)))
        return `${nameList(all)} had left the cluster permanently`;
    }
    return undefined;
  }

  /** Returns undefined if too few members match. With `allowsRemoved`, a name may stand for a former member. */
  choose(selection: Selection, random: Random, allowsRemoved: boolean, turns: Turns): Chosen | undefined {
    if ('shape' in selection) return this.#ofShape(selection.shape as PartitionShape, random, turns);
    const { members: own, peers: other, direction } = selection;
    // The more specific end goes first, so that the other cannot take its only candidate.
    const reserved = other && isSpecific(other) && !isSpecific(own) ? this.select(other, random) : undefined;
    const members = this.select(own, random, reserved, allowsRemoved, turns);
    // A member that is added later must not bridge a partition.
    const rest = this.#run.plan.members.flatMap(({ name }) => (members.includes(name) ? [] : name));
    const peers = reserved ?? (other ? this.select(other, random, members) : rest);
    if (members.length === 0 || (other !== undefined && peers.length === 0)) return undefined;
    const links = linksOfSelection(members, peers, direction);
    return { members, links: peers.length === 0 ? [] : links };
  }

  /** Returns no member if too few match. Those without an active fault are preferred. */
  select(
    selector: Selector,
    random: Random,
    taken: readonly string[] = [],
    allowsRemoved = false,
    turns?: Turns,
  ): string[] {
    const { names, victimsOf, role, howMany, except } = selector;
    const { members, plan, activeFaults } = this.#run;
    const named = (names ?? victimsOf) && [
      ...(names ?? []),
      ...(victimsOf ?? []).flatMap((label) => this.#byLabel.get(label) ?? []),
    ];
    const spared = except && this.select(except, random, [], true);
    // During an election, `all except leader` is not everyone.
    if (spared?.length === 0) return [];
    const excluded = new Set([...taken, ...(spared ?? [])]);
    const matching = (named && allowsRemoved ? plan.members.map(({ name }) => name) : members.present).filter(
      (name) => (named?.includes(name) ?? true) && (role === undefined || this.#roles.holds(name, role)),
    );
    const candidates = matching.filter((name) => !excluded.has(name));
    if (howMany === undefined) return candidates;
    const count = victimCountOf(howMany, matching.length);
    if (count > candidates.length) return [];
    const faulty = new Set([...activeFaults.keys()].flatMap((id) => this.#byFault.get(id) ?? []));
    const rank = (name: string): number => Number(faulty.has(name)) + Number(!members.isRunning(name));
    const ranked = random.shuffle([...candidates]).sort((a, b) => rank(a) - rank(b) || (turns?.compare(a, b) ?? 0));
    const chosen = new Set(ranked.slice(0, count));
    return candidates.filter((name) => chosen.has(name));
  }

  /**
   * Returns those of the targets that do not run this version, or undefined if none matches. The last member comes
   * first, as in a StatefulSet, since the first ones are the seeds. A rollback takes the groups in reverse order.
   */
  toChange({ howMany, ...selector }: Selector, version: Version, random: Random): string[] | undefined {
    const matching = this.select(selector, random);
    if (matching.length === 0) return undefined;
    const due = matching.filter((name) => this.#run.members.versionOf(name) !== version).reverse();
    const others = inGroupOrder(groupByMember(this.#run.plan), due, version === 'new' ? 1 : -1);
    return howMany === undefined ? others : others.slice(0, victimCountOf(howMany, matching.length));
  }

  /** The victims are the smaller side. */
  #ofShape(shape: PartitionShape, random: Random, turns: Turns): Chosen | undefined {
    const { present } = this.#run.members;
    const order = random.shuffle([...present]).sort(turns.compare);
    const inOrder = { shuffle: () => order, int: (bound: number) => random.int(bound) };
    const links = supportsShape(shape, present.length) ? blockedLinksOf(shape, present, inOrder) : [];
    const [first] = links;
    if (first === undefined) return undefined;
    const [members, others] = first.from.length <= first.to.length ? [first.from, first.to] : [first.to, first.from];
    // A member that is added later joins the larger side.
    const later = this.#run.members.future;
    const extended = (side: readonly string[]) => (side.includes(others[0] ?? '') ? [...side, ...later] : side);
    const drawn = shape === 'bridge' ? order.slice(0, 1) : first.from;
    return { members, drawn, links: links.map(({ from, to }) => ({ from: extended(from), to: extended(to) })) };
  }
}

const isSpecific = ({ names, victimsOf, role }: Selector): boolean => (names ?? victimsOf ?? role) !== undefined;
