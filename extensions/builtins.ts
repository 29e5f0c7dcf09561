/**
 * The only list of extensions. Each may import the core, and the extensions above it. Only entry points import this
 * file.
 */
import type { Extension } from '../domain/model/extension-point.ts';

export const EXTENSIONS: readonly Extension[] = [
  () => import('./sandbox/index.ts'),
  () => import('./systems/index.ts'),
  () => import('./maelstrom/index.ts'),
  () => import('./go/index.ts'),
  () => import('./deployments/index.ts'),
  () => import('./search/index.ts'),
  () => import('./playground/index.ts'),
  () => import('./studies/index.ts'),
];
