/** The version of Node.js that the workflow installs. */
import { directoryWith, manifestIn } from './project.ts';

/** For each major version that hearsay runs on and that has reached its end of life, the LTS that replaces it. */
const SUCCESSORS: Readonly<Record<number, number>> = { 20: 24, 21: 24, 23: 24, 25: 26 };

/**
 * Returns the user's major version, unless it gets no more security fixes. A project that names its `engines` keeps it
 * even then, because its package manager may refuse another.
 */
export function workflowNode(major = Number.parseInt(process.versions.node, 10)): number {
  const isPinned = manifestIn(directoryWith('package.json') ?? '.').engines?.node !== undefined;
  return isPinned ? major : (SUCCESSORS[major] ?? major);
}
