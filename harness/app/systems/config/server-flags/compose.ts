/**
 * Reads the containers of a Compose file, and of YAML with similar keys, such as an Ansible task or a part of a
 * manifest.
 */
import { posix } from 'node:path';
import { NOT_FOUND, type ServerFiles } from '../../../../../domain/model/systems/command-line.ts';
import { mountVolume } from './docker.ts';
import { expandReferences } from './kubernetes.ts';
import { type Container, HOOK, loadEnvironment, newState, noteLimit, noteStopSignal } from './process-state.ts';
import { filesOfImage, subtree, withFile } from './server-files.ts';
import { interpolate, parseAssignment, parseEnvironmentFile, type Variables, variableValue } from './variables.ts';
import { at, keysAt, listAt, parseYaml, textAt, wordsOf } from './yaml-values.ts';

export const NOT_MERGED = 'pass the output of docker compose config';
const MAX_INCLUDES = 100;
/** Compose ends a command at the first operator of the shell. */
const BEFORE_OPERATOR = /^(?:'[^']*'|"(?:\\.|[^"\\])*"|\\.|(?! \d>)[^;&|<>])*/s;

/** Arguments that stand under no key belong to the server `serverName`. */
export function containersOfYaml(text: string, host: ServerFiles, serverName: string): Container[] {
  const left: Record<string, string> = {};
  let includes = 0;
  const load = (yaml: string, files: ServerFiles, envFiles: readonly unknown[], outer: Variables): Container[] => {
    const dotEnv = new Map([...parseEnvironmentFile(envFiles.join('\n'), 'compose', outer), ...outer]);
    const project = parseYaml(yaml, (value) => interpolate(value, dotEnv));
    if (project === undefined) left.include = 'not valid YAML';
    const read = (path: unknown): string | undefined => {
      const found = files.read(textAt(path));
      // The address of a remote file may hold a token.
      if (found === undefined) left[/[:@]/.test(textAt(path)) ? 'include' : textAt(path)] = NOT_FOUND;
      return found;
    };
    const included = listAt(project, 'include').flatMap((entry) => {
      if (++includes > MAX_INCLUDES) throw new Error(`it includes itself, or more than ${MAX_INCLUDES} files`);
      const [path, ...overrides] = listAt(at(entry, 'path') ?? entry);
      if (overrides.length > 0) left.include = NOT_MERGED;
      const inner = subtree(files, textAt(entry, 'project_directory') || posix.dirname(textAt(path)));
      const environment = at(entry, 'env_file') ? listAt(entry, 'env_file').map(read) : [inner.read('.env')];
      return load(read(path) ?? '', inner, environment, dotEnv);
    });
    for (const name of keysAt(project, 'services')) {
      const service = at(project, 'services', name);
      if (included.some((container) => container.name === name)) left.include = NOT_MERGED;
      if (at(service, 'extends') && !at(service, 'image')) left.extends = NOT_MERGED;
    }
    return [...included, ...containersOfProject(project, files, dotEnv, serverName)];
  };
  const containers = load(text, host, [host.read('.env')], new Map());
  const [missing] = Object.entries(left);
  if (containers.length === 0 && missing && (includes > 0 || left.extends)) throw new Error(missing.join(': '));
  for (const { state } of containers) Object.assign(state.left, left);
  return containers;
}

function containersOfProject(project: unknown, host: ServerFiles, dotEnv: Variables, serverName: string): Container[] {
  const commandOf = (value: unknown): string[] =>
    wordsOf(typeof value === 'string' && at(project, 'services') ? BEFORE_OPERATOR.exec(value)?.[0] : value);
  const containerOf = (service: unknown, name: string): Container => {
    const state = { ...newState(filesOfImage(host)), directory: textAt(service, 'working_dir') };
    for (const file of listAt(service, 'env_file'))
      loadEnvironment(state, textAt(at(file, 'path') ?? file), host, 'compose', dotEnv);
    for (const entry of environmentOf(service)) {
      const [variable, value] = parseAssignment(entry);
      state.variables.set(variable, variable === entry ? variableValue(variable, dotEnv) : value);
    }
    const volumes = listAt(service, 'volumes').map((volume) =>
      typeof volume === 'string' ? volume.split(':') : [textAt(volume, 'source'), textAt(volume, 'target')],
    );
    for (const volume of volumes.sort(([, a = ''], [, b = '']) => a.length - b.length))
      mountVolume(state, volume, host);
    for (const config of listAt(service, 'configs')) {
      const source = textAt(at(config, 'source') ?? config);
      const content =
        textAt(project, 'configs', source, 'content') || host.read(textAt(project, 'configs', source, 'file'));
      state.files = withFile(state.files, textAt(config, 'target') || `/${source}`, content);
    }
    for (const key of keysAt(service)) noteLimit(state, key);
    for (const key of keysAt(at(service, 'deploy') ?? service, 'resources', 'limits'))
      noteLimit(state, `limits.${key}`);
    noteStopSignal(state, 'stop_signal', textAt(service, 'stop_signal'));
    for (const key of ['post_start', 'pre_stop']) if (at(service, key)) state.left[key] = HOOK;
    if (at(service, 'extends')) state.left.extends = NOT_MERGED;
    if (at(service, 'build')) state.left.build = 'its Dockerfile is not read';
    const args = [
      ...commandOf(at(service, 'command')),
      ...wordsOf(at(service, 'args')).map((arg) => expandReferences(arg, state.variables)),
    ];
    return { name, image: textAt(service, 'image'), entrypoint: commandOf(at(service, 'entrypoint')), args, state };
  };

  const seen = new Set<unknown>();
  const containersIn = (node: unknown, key: string): Container[] => {
    // An alias may refer to its own ancestor.
    if (typeof node !== 'object' || node === null || key.startsWith('x-') || seen.has(node)) return [];
    if (Array.isArray(node) && typeof node[0] === 'string')
      return node[0].startsWith('--') ? [containerOf({ args: node }, key)] : [];
    if (['image', 'entrypoint', 'command', 'args'].some((field) => wordsOf(at(node, field)).length > 0))
      return [containerOf(node, textAt(node, 'name') || key)];
    seen.add(node);
    return Object.entries(node).flatMap(([inner, value]) => containersIn(value, inner));
  };
  return containersIn(project, serverName);
}

function environmentOf(service: unknown): string[] {
  const environment = at(service, 'environment') ?? [];
  if (Array.isArray(environment)) return wordsOf(environment);
  return Object.entries(environment).map(([name, value]) => (value === null ? name : `${name}=${textAt(value)}`));
}
