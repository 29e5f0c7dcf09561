/** Rewrites a command of `docker` or `podman`, so that its names mean the build's own containers. */
import { BUILD_LABEL, type Client, list, splitFlags } from './client.ts';

/** Subcommands in which every operand can be a container, and those in which only the first is. */
const NAMES_MANY =
  /^(rm|remove|start|stop|restart|kill|pause|unpause|wait|inspect|update|rename|cp|logs|export|attach|port|top|diff)$/;
const NAMES_ONE = /^(exec|commit)$/;
const OF_NAMES_ONE = /^(-[dit]*[uwe]|-[acm]|--(user|workdir|env|env-file|detach-keys|author|change|message))$/;
const NAMING_FLAG = /^(--(name|net|network|link|volumes-from|volume|pid|ipc)|-v)$/;

/** Returns a function that prefixes a name if another's container has it, or if the build has the prefixed one. */
function renamer(client: Client, id: string): (name: string) => string {
  const ofBuild = ['--filter', `label=${BUILD_LABEL}=${id}`];
  const containers = (...filter: string[]): string[] =>
    list(client, 'ps', '--all', '--format', '{{.Names}}', ...filter).flatMap((names) => names.split(','));
  const all = containers();
  const own = [
    ...containers(...ofBuild),
    ...['network', 'volume'].flatMap((kind) => list(client, kind, 'ls', '--format', '{{.Name}}', ...ofBuild)),
  ];
  return (name) =>
    own.includes(`${id}-${name}`) || (all.includes(name) && !own.includes(name)) ? `${id}-${name}` : name;
}

/** Applies `rename` to NAME, NAME:PATH and container:NAME. */
const renameIn = (word: string, rename: (name: string) => string): string =>
  word.replace(/^(container:)?([\w.-]+)(?=:|$)/, (_, kind, name) => (kind ?? '') + rename(name));

/** For the arguments of `run` and `create`. */
export function withOwnNames(args: readonly string[], client: Client, id: string): string[] {
  const rename = renamer(client, id);
  return args.map((word, index) => {
    const [flag = '', value] = word.split(/=(.*)/s);
    if (value !== undefined && NAMING_FLAG.test(flag)) return `${flag}=${renameIn(value, rename)}`;
    return NAMING_FLAG.test(args[index - 1] ?? '') ? renameIn(word, rename) : word;
  });
}

/** `args` begin with the subcommand. Returns undefined if it concerns no container. */
export function ownDockerArgs(args: readonly string[], client: Client, id: string): string[] | undefined {
  const length = args[0] === 'container' || args[0] === 'network' ? 2 : 1;
  const [head, rest] = [args.slice(0, length), args.slice(length)];
  const [verb = '', label] = [head.at(-1), `${BUILD_LABEL}=${id}`];
  if (verb === 'run' || verb === 'create') return [...head, '--label', label, ...withOwnNames(rest, client, id)];
  if (args[0] === 'network') return undefined;
  if (/^(ps|ls|list|prune)$/.test(verb)) return [...head, '--filter', `label=${label}`, ...rest];
  if (!NAMES_MANY.test(verb) && !NAMES_ONE.test(verb)) return undefined;
  const rename = renamer(client, id);
  // The other operand of `cp` is a local path.
  if (verb === 'cp') return [...head, ...rest.map((word) => (word.includes(':') ? renameIn(word, rename) : word))];
  if (NAMES_MANY.test(verb)) return [...head, ...rest.map(rename)];
  const [flags, operands] = splitFlags(rest, OF_NAMES_ONE);
  return [...head, ...flags.flat(), ...operands.slice(0, 1).map(rename), ...operands.slice(1)];
}
