/**
 * The hearsay.yaml of an earlier revision, which `test --against` reads and nobody can edit. Releases up to 0.10 accepted
 * a second name for some keys and profiles.
 */
import type { Entry, Tree } from '../gates/suite/file/yaml-tree.ts';

type Names = ReadonlyMap<string, string>;

const names = (renamed: Record<string, string>): Names => new Map(Object.entries(renamed));

const RUN_KEYS = names({ nodes: 'members', node: 'program', between: 'rtt', formed: 'preformed' });
const CAPACITY_KEYS = names({ between: 'rtt', seeds: 'runs', detect: 'maxDetection', budget: 'maxBandwidth' });
const EXPLORE_KEYS = names({
  nodes: 'members',
  node: 'program',
  seeds: 'runs',
  threads: 'parallel',
  worlds: 'parallel',
  settings: 'profile',
  all: 'keepGoing',
});
const PROFILES = names({ default: 'production', drawn: 'random' });

export const migrateSuiteFile = (root: Tree): Tree =>
  mapValues(migrateOptions(root, RUN_KEYS), ({ key, value }) => {
    if (key === 'capacity') return migrateOptions(value, CAPACITY_KEYS);
    if (key === 'explore') return migrateOptions(value, EXPLORE_KEYS);
    return key === 'scenarios' ? mapValues(value, (scenario) => migrateOptions(scenario.value, RUN_KEYS)) : value;
  });

function migrateOptions(options: Tree, keys: Names): Tree {
  const renamed = mapEntries(options, (entry) => ({ ...entry, key: keys.get(entry.key) ?? entry.key }));
  return mapValues(renamed, ({ key, value }) => {
    const profile = key === 'profile' && value.type === 'scalar' && PROFILES.get(value.text.toLowerCase());
    return profile ? { type: 'scalar', value: profile, text: profile } : value;
  });
}

const mapEntries = (tree: Tree, change: (entry: Entry) => Entry): Tree =>
  tree.type === 'mapping' ? { ...tree, entries: tree.entries.map(change) } : tree;

const mapValues = (tree: Tree, change: (entry: Entry) => Tree): Tree =>
  mapEntries(tree, (entry) => ({ ...entry, value: change(entry) }));
