/** Reads the container of `docker run`. */
import { isUnresolved, type ServerFiles, strayArguments } from '../../../../../domain/model/systems/command-line.ts';
import {
  type Container,
  filesOf,
  loadEnvironment,
  newState,
  noteLimit,
  noteStopSignal,
  type ProcessState,
  type Words,
} from './process-state.ts';
import { filesOfImage, NO_FILES, subtree, withMount } from './server-files.ts';
import { parseAssignment } from './variables.ts';

/** The options of `docker run` and `podman run` that take no value. */
const SWITCH =
  /^(-[ditPq]+|--(detach|disable-content-trust|init|interactive|no-healthcheck|no-hosts|oom-kill-disable|privileged|publish-all|quiet|read-only|replace|rm|rmi|sig-proxy|tty|use-api-socket))$/;

/** A source that is no path is a named volume, whose content is unknown. */
export function mountVolume(state: ProcessState, [source = '', target]: Words, host: ServerFiles): void {
  if (target) state.files = withMount(state.files, target, /^\.|\//.test(source) ? subtree(host, source) : NO_FILES);
}

/** Reads `run [OPTIONS] IMAGE [COMMAND] [ARG...]`. */
export function containerOfRun(args: Words, host: ProcessState): Container {
  const start = args.findIndex((arg) => arg === 'run' || arg === 'create');
  const rest = start < 0 || /^(network|volume|exec|compose)$/.test(args[0] ?? '') ? [] : args.slice(start + 1);
  const state = {
    ...newState(filesOfImage(host.files)),
    budget: host.budget,
    edited: host.edited,
    left: { ...host.left },
  };
  const options: [option: string, value: string][] = [];
  // An unknown variable may hold options. It is the image only if no other word can be.
  const isOptions = (word = ''): boolean => isUnresolved(word) && /^\w+$/.test(word) && !/image/i.test(word);
  while (rest[0]?.startsWith('-') || isOptions(rest[0])) {
    // Switches may be joined with a last short option, and that with its value: `-deA=1` is `-d -e A=1`.
    const word = (rest.shift() ?? '')
      .replace(/^-[ditPq]*([acehlmpuvw])/, '-$1')
      .replace(/^(-[acehlmpuvw])(?=[^=])/, '$1=');
    const [option = '', attached] = word.split(/=(.*)/s);
    const takesValue = /^(--.+|-[ditPq]*\w)$/.test(option) && !SWITCH.test(option) && !rest[0]?.startsWith('-');
    options.push([option, attached ?? (takesValue ? rest.shift() : undefined) ?? '']);
    if (isOptions(option)) Object.assign(state.left, strayArguments([option]));
    noteLimit(state, option);
  }
  const valuesOf = (...names: Words): string[] =>
    options.flatMap(([option, value]) => (names.includes(option) && value ? value : []));
  for (const path of valuesOf('--env-file')) loadEnvironment(state, path, filesOf(host), 'docker');
  for (const value of valuesOf('-e', '--env')) {
    const [name, given] = parseAssignment(value);
    state.variables.set(name, host.unexported.has(value) ? given : (host.variables.get(value) ?? given));
  }
  state.directory = valuesOf('-w', '--workdir').at(-1) ?? '';
  noteStopSignal(state, '--stop-signal', valuesOf('--stop-signal').at(-1));
  for (const value of valuesOf('-v', '--volume')) mountVolume(state, value.split(':'), filesOf(host));
  for (const value of valuesOf('--mount')) {
    const {
      src = '',
      source = src,
      dst = '',
      destination = dst,
      target = destination,
    } = Object.fromEntries(value.split(',').map(parseAssignment));
    mountVolume(state, [source, target], filesOf(host));
  }
  return {
    name: valuesOf('--name')[0] ?? '',
    image: rest[0] ?? '',
    entrypoint: valuesOf('--entrypoint'),
    args: rest.slice(1),
    state,
  };
}
