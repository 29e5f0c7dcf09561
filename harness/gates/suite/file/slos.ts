/** Reads the key `slo` of hearsay.yaml: thresholds as in an SLO file, or the path of one. */
import { resolve } from 'node:path';
import { parseScope } from '../../../../domain/slo/scope.ts';
import {
  canonicalSloName,
  checkedList,
  notComparisonError,
  parseSlo,
  type Slo,
} from '../../../../domain/slo/slo-file.ts';
import { UserError, unknownName } from '../../../../util/errors.ts';
import { readSloText } from '../../../app/options/read-slo.ts';
import { createRegistry } from '../../../app/registry.ts';
import { atEntry } from './key-errors.ts';
import { checkValueLength } from './limits.ts';
import { pathFrom } from './paths.ts';
import { type Entry, entriesOf, isEmpty, isOff, itemsOf, parseYaml, withCanonicalKeys } from './yaml-tree.ts';

const EXAMPLE = '{ convergence_ms.max: "< 8s" }';

/**
 * `dir` is the directory of hearsay.yaml. `slosOf` returns an entry's own SLOs, and those of `inherited` that it
 * neither overrides nor switches off.
 */
export function createSloReader(dir: string) {
  // Every scenario may name the same file.
  const files = new Map<string, readonly Entry[]>();
  const thresholdsOf = (entry: Entry): readonly Entry[] => {
    if (entry.value.type !== 'scalar' || typeof entry.value.value !== 'string') return entriesOf(entry, EXAMPLE);
    const path = pathFrom(dir, entry.value.text);
    return files.getOrInsertComputed(resolve(path), () => readThresholds(entry, path));
  };
  const slosOf = (entry: Entry | undefined, inherited: readonly Slo[] = []) => {
    if (entry !== undefined && isOff(entry.value) && !isEmpty(entry.value)) return { sharedSlos: [], slos: [] };
    return overrideSlos(inherited, entry === undefined ? [] : withCanonicalKeys(thresholdsOf(entry), canonicalSloName));
  };
  return { slosOf, filesRead: () => [...files.keys()] };
}

function overrideSlos(inherited: readonly Slo[], entries: readonly Entry[]) {
  const names = new Set(inherited.map(({ name }) => name));
  const overridden = new Set(entries.map(({ key }) => key));
  for (const { key, where, value } of entries) {
    if (isOff(value) && !names.has(key))
      throw unknownName(
        `${where}: this SLO has no threshold, and inherits none`,
        key,
        [...names],
        'give it one, or remove it',
      );
  }
  return {
    sharedSlos: inherited.filter(({ name }) => !overridden.has(name)),
    slos: entries.filter(({ value }) => !isOff(value)).flatMap(parseEntry),
  };
}

function readThresholds(entry: Entry, path: string): readonly Entry[] {
  const tree = parseYaml(
    atEntry(entry, () => readSloText(path)),
    path,
  );
  if (tree.type === 'mapping' && tree.entries.length > 0) return tree.entries;
  throw new UserError(`${entry.where}: the SLO file sets no threshold`, path, `write a mapping such as ${EXAMPLE}`);
}

function parseEntry(entry: Entry): readonly Slo[] {
  const { key, where, value } = entry;
  // A custom subject's name is known only once it is built and loaded, so `slosForPlan` checks the names in scopes.
  const scope = parseScope(key.slice(0, Math.max(0, key.lastIndexOf('/'))));
  const channels = scope.kind === 'part' && /^[^:]+$/.test(scope.name) ? [scope.name] : [];
  const workloads = createRegistry().catalog.workloads.map(({ name }) => name);
  const scopes = { workloads, channels };
  const slos = (itemsOf(value).length > 0 ? itemsOf(value) : [value]).map((item) => {
    const given = item.type === 'scalar' ? item.value : undefined;
    if (typeof given !== 'string') throw notComparisonError(key, given, where, scopes);
    checkValueLength(entry, given);
    return { ...parseSlo(key, given, where, scopes), source: where };
  });
  return checkedList(slos, where);
}
