/**
 * The fields that all kinds of fault share. Everything else about a kind is in its own file in nemesis/, which
 * nemesis/registry.ts lists.
 */

/** Directed links: from every member of `from` to every member of `to`, never from a member to itself. */
export interface LinkBlock {
  readonly from: readonly string[];
  readonly to: readonly string[];
}

/** The directed links that a link fault affects. */
export type Links = 'all' | readonly LinkBlock[];

export const TRANSPORTS = ['tcp', 'udp'] as const;
export type Transport = (typeof TRANSPORTS)[number];

/** A fault acts on links (`links`, or `cuts`: the links that a partition blocks) or on members (`targets`). */
export interface FaultBase {
  readonly type: string;
  /** Unique in the plan. It seeds the fault's random choices, so that removing one fault does not change the others. */
  readonly id: string;
  /** The nemesis that planned it, if that is not its type: `churn` for one of its kills. */
  readonly origin?: string | undefined;
  readonly atMs: number;
  /** Exclusive, and no later than the heal. */
  readonly untilMs: number;
  readonly targets?: readonly string[];
  readonly links?: Links;
  readonly cuts?: readonly LinkBlock[];
  /** Restricts a fault on links to the packets of one protocol. Defaults to all packets. */
  readonly transport?: Transport | undefined;
  /** Restricts a fault on links to the TCP and UDP packets from or to these ports. Defaults to all packets. */
  readonly ports?: readonly number[] | undefined;
  /** The server of the adapter's `dependsOn` that it acts on (nemesis/dependency.ts). */
  readonly server?: string | undefined;
  /** Restricts the fault to those of its members that have this role when it starts (role-targets.ts). */
  readonly role?: string | undefined;
  /** How many members with the role to target, as in flags: `one`, `2`, `minority`. Defaults to all. */
  readonly howMany?: string | undefined;
  /**
   * The ID of an earlier fault. This one starts only when that is over and its members are ready, and not before
   * `atMs`. It keeps its duration, and is skipped if it would not end by the heal.
   */
  readonly after?: string | undefined;
  /** With `after`: waits only until the members' processes have been launched. */
  readonly gate?: 'started' | undefined;
  /** With `after`: an additional wait, as Kubernetes' `minReadySeconds`. */
  readonly minReadyMs?: number | undefined;
  /**
   * For a crash: it lasts up to this much longer while a running member has not detected it, or seen its failover. The
   * heal waits for it.
   */
  readonly extendMs?: number | undefined;
  /** The targeted members, once the role has been resolved. Never in a plan file. */
  readonly found?: { readonly role: string; readonly members: readonly string[] } | undefined;
}

export interface LinkFault extends FaultBase {
  readonly links: Links;
}

export interface MemberFault extends FaultBase {
  readonly targets: readonly string[];
}

/** Whether a fault on links lets other packets pass than those of its transport or ports. */
export const isSelective = ({ transport, ports }: Pick<FaultBase, 'transport' | 'ports'>): boolean =>
  (transport ?? ports) !== undefined;

/** Whether `links` contains the directed link `from` -> `to`. */
export function containsLink(links: Links, from: string, to: string): boolean {
  if (from === to) return false;
  return links === 'all' || links.some((block) => block.from.includes(from) && block.to.includes(to));
}

/** Returns a predicate like `containsLink` whose cost does not grow with the number of members. */
export function linkMatcher(links: Links): (from: string, to: string) => boolean {
  if (links === 'all') return (from, to) => from !== to;
  const sides = links.map(({ from, to }) => ({ from: new Set(from), to: new Set(to) }));
  return (from, to) => {
    for (const side of sides) if (side.from.has(from) && side.to.has(to)) return from !== to;
    return false;
  };
}

/**
 * Returns the links that a fault acts on (`cuts`: those that a partition blocks), or undefined for a fault on members.
 */
export function linksOf({ links, cuts }: Pick<FaultBase, 'links' | 'cuts'>): Links | undefined {
  return cuts ?? links;
}

/** Returns the members that a fault acts on. Empty for a fault on links. */
export function targetsOf({ targets }: Pick<FaultBase, 'targets'>): readonly string[] {
  return targets ?? [];
}

/** Returns the same fault on these links, which a partition stores as `cuts`. A fault on members stays as it is. */
export function withLinks<Fault extends FaultBase>(fault: Fault, links: readonly LinkBlock[]): Fault {
  if (fault.cuts !== undefined) return { ...fault, cuts: links };
  return fault.links === undefined ? fault : { ...fault, links };
}

/** Returns the nemesis that planned a fault, such as `churn` for one of its kills. */
export const originOf = ({ origin, type }: Pick<FaultBase, 'origin' | 'type'>): string => origin ?? type;

export const SECOND_FAULT = 'second-fault';

export const isSecondFault = ({ origin }: FaultBase): boolean => origin === SECOND_FAULT;

export const overlap = (a: Pick<FaultBase, 'atMs' | 'untilMs'>, b: Pick<FaultBase, 'atMs' | 'untilMs'>): boolean =>
  a.atMs < b.untilMs && b.atMs < a.untilMs;
