/**
 * Ports of common dependencies that lack an implementation for the simulator. A port is applied if its module is in the build, before
 * the declaration's own patches. It is skipped for a version of the module to which one of its replacements does not apply.
 */
import type { Patches } from './go-source.ts';

export const PORTS: Patches = {};
