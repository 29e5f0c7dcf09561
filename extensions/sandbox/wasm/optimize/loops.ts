/**
 * Finds the loops of a control flow graph, and orders its blocks so that every edge goes forward or to the head of a
 * loop that encloses it: a weak topological order (Bourdoncle, "Efficient chaotic iteration strategies with widenings",
 * 1993).
 */

/** The index of a block, or a loop whose first element is its head. */
export type Element = number | readonly Element[];

type Graph = readonly { readonly successors: readonly number[] }[];

/** The search is recursive, so a graph with backward edges must not have more blocks. */
const MAX_BLOCKS = 2000;
const DONE = 2 ** 30;

/** Returns undefined if the graph is too large. Blocks that no root reaches may be left out. */
export function orderBlocks(graph: Graph, roots: readonly number[]): readonly Element[] | undefined {
  if (graph.every(({ successors }, index) => successors.every((next) => next > index)))
    return graph.map((_, index) => index);
  if (graph.length > MAX_BLOCKS) return undefined;
  const numbers: number[] = new Array(graph.length).fill(0);
  const stack: number[] = [];
  let count = 0;
  /** Adds the finished elements to `reversed`. Returns the lowest number on the stack that the block reaches. */
  const visit = (block: number, reversed: Element[]): number => {
    const { successors } = graph[block] as Graph[number];
    const own = ++count;
    numbers[block] = own;
    stack.push(block);
    let lowest = DONE;
    for (const next of successors) lowest = Math.min(lowest, numbers[next] || visit(next, reversed));
    if (lowest < own) return lowest;
    for (let inner = stack.pop() as number; inner !== block; inner = stack.pop() as number) numbers[inner] = 0;
    numbers[block] = DONE;
    if (lowest > own) reversed.push(block);
    else {
      const loop: Element[] = [];
      for (const next of successors) if (numbers[next] === 0) visit(next, loop);
      loop.push(block);
      reversed.push(loop.reverse());
    }
    return DONE;
  };
  const reversed: Element[] = [];
  for (const root of roots) if (numbers[root] === 0) visit(root, reversed);
  return reversed.reverse();
}
