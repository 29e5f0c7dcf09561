/** The identity of what a run tested. build-schema.ts explains its fields. */

import type { Build } from './build-schema.ts';

export type { Build, BuildPart, BuiltModule, Revision } from './build-schema.ts';

export const isIdentified = ({ parts }: Pick<Build, 'parts'>): boolean =>
  parts.every(({ digest }) => digest !== undefined);

/** Whether both are known to have the same content and configuration, whatever their paths and revisions. */
export function isSameBuild(a: Build | undefined, b: Build | undefined): boolean {
  if (a === undefined || b === undefined || !isIdentified(a)) return false;
  const contentOf = ({ parts, configuration }: Build) => [configuration, ...parts.map(({ digest }) => digest)].join();
  return contentOf(a) === contentOf(b);
}
