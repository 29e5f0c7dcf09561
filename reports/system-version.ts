/** Parses the description that a real system gives of itself in the history. */

/** Separates the descriptions of the old and the new version of an upgrade. */
export const UPGRADE_ARROW = ' → ';

/** Extracts the version, such as `Valkey server v=9.1.0` or `the image valkey/valkey:9`. Undefined if there is none. */
export function versionOf(description = ''): string | undefined {
  if (description.includes(UPGRADE_ARROW)) return description;
  const [, image] = /, from (the image \S+)/.exec(description) ?? [];
  // Strip the adapter's name, which comes first if the system calls itself something else.
  return image ?? /^.*?\d+(\.\d+)+(-\w+)?/.exec(description.replace(/^[a-z]+ (?=[A-Z])/, ''))?.[0];
}

/**
 * Returns the name of what really ran: `valkey` for `redis Valkey server v=9.1.0` and
 * `redis, from the image valkey/valkey:9`.
 */
export function actualSystemName(system: string, description = ''): string {
  const image = /, from the image (?:\S*\/)?([^\s:@]+)/.exec(description)?.[1];
  const reportedName =
    image ??
    (description.startsWith(`${system} `) ? /^[a-z]+/i.exec(description.slice(system.length + 1))?.[0] : undefined);
  const name = reportedName?.toLowerCase();
  return name === undefined || name.includes(system) ? system : name;
}

/**
 * Appends the image that a system ran from to its description, as the functions above parse it from stored histories.
 */
export const withImage = (description: string, image: string): string => `${description}, from the image ${image}`;
