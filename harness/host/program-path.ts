/** Locates the compiled programs in this package's `dist/`, whether this module runs from source or compiled. */

import { join } from 'node:path';
import { UnavailableError } from '../../util/errors.ts';
import { findUp } from './find-up.ts';

/** Programs built by esbuild.config.mjs. */
type DistProgram =
  | 'member.js'
  | 'guardian.js'
  | 'container-wrapper.js'
  | 'injector.cjs'
  | 'member-host.cjs'
  | 'sidecar.cjs'
  | 'queue.js'
  | 'driver.js'
  | 'inspector.js'
  | 'sim-driver.cjs'
  | 'dockerode.cjs'
  | 'worker.js'
  | 'library-worker.js'
  | 'sweep-worker.js'
  | 'part.js'
  | 'play.js'
  | 'action.js'
  | 'cli.js'
  | 'program.js'
  | 'bench.js'
  | 'typescript.js';

/** Throws UnavailableError if the program was not built. */
export function programPath(file: DistProgram): string {
  const root = findUp(join('dist', file), import.meta.dirname);
  if (root !== undefined) return join(root, 'dist', file);
  throw new UnavailableError(`the compiled program dist/${file} is missing`, undefined, 'run npm run build');
}
