/**
 * Finds node-disjoint cycles in a directed graph. Each is a shortest cycle through its first node, but only among the
 * nodes that earlier cycles have not used.
 */

export function cyclesIn<Node>(edges: ReadonlyMap<Node, ReadonlySet<Node>>): Node[][] {
  const removed = new Set<Node>();
  const cycles: Node[][] = [];
  prune(edges, removed);
  for (const start of edges.keys()) {
    if (removed.has(start)) continue;
    const cycle = shortestCycleFrom(start, edges, removed);
    if (cycle === undefined) continue;
    cycles.push(cycle);
    for (const node of cycle) removed.add(node);
    prune(edges, removed);
  }
  return cycles;
}

/**
 * Repeatedly removes nodes without outgoing edges, which cannot be in a cycle. Iterates in reverse, because most edges
 * lead from earlier to later nodes.
 */
function prune<Node>(edges: ReadonlyMap<Node, ReadonlySet<Node>>, removed: Set<Node>): void {
  const reversed = [...edges].reverse();
  for (let before = -1; before !== removed.size;) {
    before = removed.size;
    for (const [node, next] of reversed) {
      if (!removed.has(node) && [...next].every((other) => removed.has(other) || !edges.has(other))) removed.add(node);
    }
  }
}

function shortestCycleFrom<Node>(
  start: Node,
  edges: ReadonlyMap<Node, ReadonlySet<Node>>,
  removed: ReadonlySet<Node>,
): Node[] | undefined {
  const cameFrom = new Map<Node, Node>();
  const queue = [start];
  for (const node of queue) {
    for (const next of edges.get(node) ?? []) {
      if (next === start) {
        const cycle = [node];
        for (let at = node; at !== start;) {
          at = cameFrom.get(at) as Node;
          cycle.unshift(at);
        }
        return cycle;
      }
      if (removed.has(next) || cameFrom.has(next)) continue;
      cameFrom.set(next, node);
      queue.push(next);
    }
  }
  return undefined;
}
