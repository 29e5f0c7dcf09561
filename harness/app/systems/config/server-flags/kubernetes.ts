/** Finds the starts of a server in the pods of a manifest. Secrets are never read. */
import { type CommandLine, type ServerFiles, unresolved } from '../../../../../domain/model/systems/command-line.ts';
import { type Invocation, InvocationFinder } from './invocations.ts';
import { HOOK, newState, noteLimit, type ProcessState } from './process-state.ts';
import { Reconfiguration } from './reconfiguration.ts';
import { NO_FILES, subtree, withFile, withMount } from './server-files.ts';
import { substitute, type Variables, variableValue } from './variables.ts';
import { at, keysAt, listAt, textAt, wordsOf } from './yaml-values.ts';

/** A key of a ConfigMap. */
export interface ManifestEntry {
  readonly owner: string;
  /** Empty if the ConfigMap names none. */
  readonly namespace: string;
  readonly key: string;
  readonly text: string;
}

export interface Manifest {
  readonly objects: readonly unknown[];
  readonly entries: readonly ManifestEntry[];
}

/**
 * Expands `$(NAME)`. Kubernetes leaves an unknown name as it is; that would be a command for a shell, so it is
 * unresolved either way.
 */
export const expandReferences = (text: string, variables: Variables): string =>
  substitute(text, /\$\$|\$\(([\w.-]+)\)/g, (_, name?: string) =>
    name === undefined ? '$' : variableValue(name, variables),
  );

/** `files` stands in for the images, and for volumes that the manifest does not fill. */
export function invocationsInManifest(manifest: Manifest, server: CommandLine, files: ServerFiles): Invocation[] {
  const reconfiguration = new Reconfiguration(server);
  const starts = manifest.objects.flatMap((workload) => {
    const own = textAt(workload, 'metadata', 'namespace');
    const entries = manifest.entries.filter(({ namespace }) => !own || !namespace || namespace === own);
    const pod = at(at(workload, 'spec', 'template') ?? workload, 'spec');
    const volumes = new Map(
      listAt(pod, 'volumes').map((volume) => [textAt(volume, 'name'), filesOfVolume(volume, entries, files)]),
    );
    const edited = new Set<string>();
    const follow = (container: unknown, isInit: boolean): Invocation[] => {
      const state = { ...newState(files), edited, directory: textAt(container, 'workingDir') };
      const mounts = listAt(container, 'volumeMounts')
        .map((mount) => ({
          name: textAt(mount, 'name'),
          path: textAt(mount, 'mountPath'),
          subPath: textAt(mount, 'subPath'),
        }))
        .sort((a, b) => a.path.length - b.path.length);
      for (const { name, path, subPath } of mounts)
        state.files = withMount(state.files, path, subtree(volumes.get(name) ?? NO_FILES, subPath));
      setEnvironment(state, container, entries);
      for (const key of keysAt(container, 'resources', 'limits')) noteLimit(state, `limits.${key}`);
      for (const key of ['postStart', 'preStop']) if (at(container, 'lifecycle', key)) state.left[key] = HOOK;
      const words = (key: string): string[] =>
        wordsOf(at(container, key)).map((word) => expandReferences(word, state.variables));
      const found = new InvocationFinder(server, reconfiguration).inContainer({
        name: `${textAt(workload, 'metadata', 'name')}/${textAt(container, 'name')}`,
        image: textAt(container, 'image'),
        entrypoint: words('command'),
        args: words('args'),
        state,
      });
      if (at(workload, 'kind') === 'Job') return [];
      if (!isInit || at(container, 'restartPolicy') === 'Always') return found;
      for (const { name, path, subPath } of mounts) if (subPath === '') volumes.set(name, subtree(state.files, path));
      return [];
    };
    return [
      ...listAt(pod, 'initContainers').flatMap((container) => follow(container, true)),
      ...listAt(pod, 'containers').flatMap((container) => follow(container, false)),
    ];
  });
  return reconfiguration.addTo(starts);
}

function filesOfVolume(volume: unknown, entries: readonly ManifestEntry[], others: ServerFiles): ServerFiles {
  if (at(volume, 'emptyDir') !== undefined) return NO_FILES;
  const projected = listAt(volume, 'projected', 'sources');
  const sources = (projected.length > 0 ? projected : [volume]).map((source) => ({
    items: listAt(source, 'configMap', 'items'),
    own: entries.filter(({ owner }) => owner === at(source, 'configMap', 'name')),
  }));
  let files = sources.some(({ own }) => own.length === 0) ? withFile(others, '*', undefined) : NO_FILES;
  for (const { items, own } of sources)
    for (const { key, text } of own) {
      const path =
        items.length === 0
          ? key
          : textAt(
              items.find((item) => at(item, 'key') === key),
              'path',
            );
      if (path !== '') files = withFile(files, path, text);
    }
  return files;
}

function setEnvironment(
  { variables, left }: ProcessState,
  container: unknown,
  entries: readonly ManifestEntry[],
): void {
  for (const source of listAt(container, 'envFrom')) {
    const own = entries.filter(({ owner }) => owner === at(source, 'configMapRef', 'name'));
    if (own.length === 0) left.envFrom = 'not a ConfigMap of the manifest';
    for (const { key, text } of own) variables.set(textAt(source, 'prefix') + key, text);
  }
  for (const variable of listAt(container, 'env')) {
    const name = textAt(variable, 'name');
    const reference = at(variable, 'valueFrom', 'configMapKeyRef');
    const entry = entries.find(({ owner, key }) => owner === at(reference, 'name') && key === at(reference, 'key'));
    variables.set(
      name,
      at(variable, 'valueFrom')
        ? (entry?.text ?? unresolved(name))
        : expandReferences(textAt(variable, 'value'), variables),
    );
  }
}
