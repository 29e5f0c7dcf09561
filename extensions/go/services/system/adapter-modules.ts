/** The Node modules that an adapter gets in the simulator, besides those of the prelude, which run in virtual time. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';

type Refuse = (feature: string) => never;

const requireOutside = createRequire(import.meta.url);
/** They compute synchronously, and use neither time nor the network. */
const PURE = ['assert', 'assert/strict', 'buffer', 'os', 'path', 'querystring', 'string_decoder', 'url', 'util'];
const VIRTUAL = [
  'console',
  'crypto',
  'events',
  'fs',
  'fs/promises',
  'perf_hooks',
  'process',
  'timers',
  'timers/promises',
];

/** An adapter may read the files next to it. The prelude derives the other forms of each function. */
export const READABLE_FILES = {
  readFile: readFileSync,
  exists: existsSync,
  readdir: readdirSync,
  stat: statSync,
};

/**
 * Returns the adapter's `require`. Any built-in module can be imported, since `command` may need it, which runs outside
 * the context. Only a call of a function that the simulator lacks is refused.
 */
export function createAdapterRequire(requireVirtual: (name: string) => unknown, refuse: Refuse) {
  return (specifier: string): unknown => {
    const name = specifier.replace(/^node:/, '');
    const real = requireOutside(`node:${name}`) as object;
    if (PURE.includes(name)) return real;
    const isVirtual = VIRTUAL.includes(name);
    const module = (isVirtual ? requireVirtual(name) : {}) as Record<string, unknown>;
    // Descriptors, because some getters print deprecation warnings.
    for (const [key, { value }] of Object.entries(Object.getOwnPropertyDescriptors(real))) {
      if (key in module || (typeof value !== 'function' && isVirtual)) continue;
      // Not an arrow function: it may stand for a class.
      function refused(): never {
        return refuse(isVirtual ? `${key} of node:${name}` : `node:${name}`);
      }
      module[key] = typeof value === 'function' ? refused : value;
    }
    return module;
  };
}
