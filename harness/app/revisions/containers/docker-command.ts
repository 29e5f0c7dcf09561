/** Rewrites a command of `docker` or `podman`, so that its names mean the build's own containers. */
import { BUILD_LABEL, type Client, splitFlags } from './client.ts';
import { OwnNames } from './own-names.ts';

/** Subcommands in which every operand can be a container, and those in which only the first is. */
const NAMES_MANY =
  /^(rm|remove|start|stop|restart|kill|pause|unpause|wait|inspect|update|rename|cp|logs|export|attach|port|top|diff)$/;
const NAMES_ONE = /^(exec|commit)$/;
const OF_NAMES_ONE = /^(-[dit]*[uwe]|-[acm]|--(user|workdir|env|env-file|detach-keys|author|change|message))$/;

/** Returns the value that a flag of `run` or `create` gets. */
function ownValue(flag: string, value: string, names: OwnNames): string {
  const rename = (kind: 'container' | 'network' | 'volume', pattern = /^\w[\w.-]*(?=:|$)/): string =>
    value.replace(pattern, (name) => names[kind](name));
  if (/^--(net|network|pid|ipc)$/.test(flag) && value.startsWith('container:')) return rename('container', /(?<=:).*/);
  if (/^--(name|link|volumes-from)$/.test(flag)) return rename('container');
  if (/^--net(work)?$/.test(flag)) return rename('network');
  if (/^(-v|--volume)$/.test(flag) && value.includes(':')) return rename('volume');
  if (flag === '--mount') return rename('volume', /(?<=\b(source|src)=)\w[\w.-]*(?=,|$)/);
  if (!/^(-[dit]*p|--publish)$/.test(flag)) return value;
  // For 0, the engine chooses a free port.
  return value.replace(/(?<=^|:)\d+(?=:[^:]+$)/, (port) => (names.isPortTaken(Number(port)) ? '0' : port));
}

export function withOwnNames(args: readonly string[], names: OwnNames): string[] {
  return args.map((word, index) => {
    const [, flag, value = ''] = /^(-[\w-]+)=(.*)$/s.exec(word) ?? [];
    return flag === undefined
      ? ownValue(args[index - 1] ?? '', word, names)
      : `${flag}=${ownValue(flag, value, names)}`;
  });
}

/** `args` begin with the subcommand. Returns undefined if it concerns no container. */
export function ownDockerArgs(args: readonly string[], client: Client, id: string): string[] | undefined {
  const length = args[0] === 'container' || args[0] === 'network' ? 2 : 1;
  const [head, rest] = [args.slice(0, length), args.slice(length)];
  const [verb = '', label] = [head.at(-1), `${BUILD_LABEL}=${id}`];
  const names = new OwnNames(client, id);
  if (verb === 'run' || verb === 'create') return [...head, '--label', label, ...withOwnNames(rest, names)];
  if (args[0] === 'network') return undefined;
  if (/^(ps|ls|list|prune)$/.test(verb)) return [...head, '--filter', `label=${label}`, ...rest];
  if (!NAMES_MANY.test(verb) && !NAMES_ONE.test(verb)) return undefined;
  if (verb === 'inspect' && /--type[ =](?!container)/.test(rest.join(' '))) return undefined;
  const rename = (name: string): string => names.container(name);
  // The other operand of `cp` is a local path.
  if (verb === 'cp') return [...head, ...rest.map((word) => word.replace(/^[\w.-]+(?=:)/, rename))];
  if (NAMES_MANY.test(verb)) return [...head, ...rest.map(rename)];
  const [flags, operands] = splitFlags(rest, OF_NAMES_ONE);
  return [...head, ...flags.flat(), ...operands.slice(0, 1).map(rename), ...operands.slice(1)];
}
