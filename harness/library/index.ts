/** The library's entry point: `import { run } from 'hearsay'`. */
export { capacity, compare, run, startCluster } from './client.ts';
export type * from './types.ts';
