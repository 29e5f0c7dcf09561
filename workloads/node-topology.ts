/** Each node's neighbours, as given to Maelstrom nodes in the broadcast workload. */

export type Topology = { readonly [member: string]: readonly string[] };

/**
 * Children per node for each tree shape. Maelstrom's `tree` has two; here it has four, so that existing plans keep
 * their topology.
 */
const TREE_FANOUT: Readonly<Record<string, number>> = { tree: 4, tree2: 2, tree3: 3, tree4: 4 };

/** Returns each node's neighbours in the given shape. A grid is as square as possible. */
export function topologyOf(shape: string, members: readonly string[]): Topology {
  const children = TREE_FANOUT[shape];
  const width = shape === 'line' ? 1 : Math.ceil(Math.sqrt(members.length));
  const isLinked = (a: number, b: number): boolean => {
    if (a > b) return isLinked(b, a);
    if (shape === 'total') return a !== b;
    if (children !== undefined) return b > 0 && Math.floor((b - 1) / children) === a;
    return b === a + width || (b === a + 1 && b % width !== 0);
  };
  return Object.fromEntries(members.map((name, a) => [name, members.filter((_, b) => a !== b && isLinked(a, b))]));
}

/**
 * Returns a surviving member that is disconnected once the `removed` members are gone, or undefined if the rest stay
 * connected.
 */
export function findDisconnected(topology: Topology, removed: ReadonlySet<string>): string | undefined {
  const survivors = Object.keys(topology).filter((name) => !removed.has(name));
  const reached = new Set(survivors.slice(0, 1));
  for (const name of reached) {
    for (const neighbour of topology[name] ?? []) if (!removed.has(neighbour)) reached.add(neighbour);
  }
  return survivors.find((name) => !reached.has(name));
}
