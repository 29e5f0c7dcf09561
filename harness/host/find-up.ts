import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** Returns the nearest of the absolute `directory` and its parents that has `entry`. */
export function findUp(entry: string, directory: string): string | undefined {
  if (existsSync(join(directory, entry))) return directory;
  return dirname(directory) === directory ? undefined : findUp(entry, dirname(directory));
}
