/**
 * The only list of extensions. Each may import the core, and the extensions above it. Only entry points import this
 * file.
 */
import type { Extension } from './model/extension-point.ts';

export const EXTENSIONS: readonly Extension[] = [
  () => import('../extensions/sandbox/index.ts'),
  () => import('../extensions/systems/index.ts'),
  () => import('../extensions/maelstrom/index.ts'),
  () => import('../extensions/go/index.ts'),
  () => import('../extensions/deployments/index.ts'),
  () => import('../extensions/search/index.ts'),
  () => import('../extensions/playground/index.ts'),
  () => import('../extensions/studies/index.ts'),
];
