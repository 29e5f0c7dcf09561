import { findName } from '../../../util/find-name.ts';
import { createRegistry } from '../registry.ts';

/**
 * Returns `PROTOCOL.SETTING` as it is declared. A custom subject is not loaded yet, so the names of its settings stay
 * as given.
 */
export function canonicalSettingName(name: string): string {
  return name.replace(/^([^.]*)\.(.*)$/, (_, owner: string, key: string) => {
    const protocol = owner.toLowerCase();
    const declarations = createRegistry().catalog.protocols.filter((each) => each.name === protocol);
    const known = declarations.flatMap(({ settings }) => Object.keys(settings));
    return `${protocol}.${findName(key, known) ?? key}`;
  });
}
