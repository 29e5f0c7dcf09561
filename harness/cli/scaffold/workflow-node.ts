/** The version of Node.js that the workflow installs. */
import { directoryWith, manifestIn } from './project.ts';

const SUPPORTED = 26;

/** A project that names its `engines` keeps the user's version, because its package manager may refuse another. */
export function workflowNode(major = Number.parseInt(process.versions.node, 10)): number {
  const isPinned = manifestIn(directoryWith('package.json') ?? '.').engines?.node !== undefined;
  return isPinned ? major : Math.max(major, SUPPORTED);
}
