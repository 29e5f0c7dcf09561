/** Where a Go service's code comes from. */
import { dirname, resolve } from 'node:path';

export interface GoSource {
  /** A directory with a main package, or `import/path@version`. */
  readonly package: string;
  /** A Go file that is compiled into that package. */
  readonly glue?: string | undefined;
}

/** Reads the field `go` of the declaration in `file`, to which its paths are relative. */
export function resolveGoSource(go: unknown, file: string): GoSource {
  const source = (typeof go === 'string' ? { package: go } : go) as GoSource;
  const pathOf = (path: string): string => resolve(dirname(file), path);
  const isPublished = /^\w.*@/.test(source.package);
  return {
    ...source,
    package: isPublished ? source.package : pathOf(source.package),
    glue: source.glue && pathOf(source.glue),
  };
}
