/** The Go program that members run in the simulator. */
import type { GoSource as DeclaredSource } from '../system.ts';

export interface GoSource extends DeclaredSource {
  /** A dependency that is taken from a directory or from `import/path@version`, whichever version go.mod requires. */
  readonly replacement?: { readonly module: string; readonly from: string } | undefined;
}

/** Whether a package is given as `import/path@version`, rather than as a directory. */
export const isPublished = (name: string): boolean => /^\w[\w-]*\.[\w.~/+-]+@[\w.+-]+$/.test(name);

/**
 * What a system's members run in the simulator. It is plain data with absolute paths, so it can be sent to a worker
 * thread.
 */
export interface SystemBuilds {
  /** The value of `--system`, from which `loadSystem` gets the adapter. */
  readonly spec: string;
  readonly go: GoSource;
  /** The build that an upgrade moves to. */
  readonly newGo?: GoSource | undefined;
}
