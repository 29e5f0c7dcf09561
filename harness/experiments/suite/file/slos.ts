/** Reads the key `slo` of hearsay.yaml: thresholds as in an SLO file, or the path of one. */
import { readSloText } from '../../../app/options/read-slo.ts';
import { createRegistry } from '../../../app/registry.ts';
import { UserError, unknownName } from '../../../model/errors.ts';
import { parseScope } from '../../../slo/scope.ts';
import { parseSlo, type Slo } from '../../../slo/slo-file.ts';
import { atEntry } from './key-errors.ts';
import { pathFrom } from './paths.ts';
import { type Entry, entriesOf, isEmpty, isOff, parseYaml, wrongType } from './yaml-tree.ts';

const EXAMPLE = '{ convergence_ms.max: "< 8s" }';

/** Returns the entry's own SLOs, and those of `inherited` that it neither overrides nor switches off. */
export function slosOf(entry: Entry | undefined, dir: string, inherited: readonly Slo[] = []) {
  if (entry !== undefined && isOff(entry.value) && !isEmpty(entry.value)) return { sharedSlos: [], slos: [] };
  const entries = entry === undefined ? [] : thresholdsOf(entry, dir);
  const names = inherited.map(({ name }) => name);
  for (const { key, where, value } of entries) {
    if (isOff(value) && !names.includes(key))
      throw unknownName(
        `${where}: this SLO has no threshold, and inherits none`,
        key,
        names,
        'give it one, or remove it',
      );
  }
  return {
    sharedSlos: inherited.filter(({ name }) => !entries.some(({ key }) => key === name)),
    slos: entries.filter(({ value }) => !isOff(value)).map(sloOf),
  };
}

function thresholdsOf(entry: Entry, dir: string): readonly Entry[] {
  if (entry.value.type !== 'scalar' || typeof entry.value.value !== 'string') return entriesOf(entry, EXAMPLE);
  const path = pathFrom(dir, entry.value.text);
  const tree = parseYaml(
    atEntry(entry, () => readSloText(path)),
    path,
  );
  if (tree.type === 'mapping' && tree.entries.length > 0) return tree.entries;
  throw new UserError(`${entry.where}: the SLO file sets no threshold`, path, `write a mapping such as ${EXAMPLE}`);
}

function sloOf(entry: Entry): Slo {
  const { key, where, value } = entry;
  if (value.type !== 'scalar' || typeof value.value !== 'string') throw wrongType(entry, 'a comparison', '"< 10"');
  // A custom subject's name is known only once it is built and loaded, so `slosForPlan` checks the names in scopes.
  const scope = parseScope(key.slice(0, Math.max(0, key.lastIndexOf('/'))));
  const channels = scope.kind === 'part' && /^[^:]+$/.test(scope.name) ? [scope.name] : [];
  const workloads = createRegistry().catalog.workloads.map(({ name }) => name);
  return { ...parseSlo(key, value.text, where, { workloads, channels }), source: where };
}
