/** `redis-server [FILE] [--DIRECTIVE VALUE...]...`: the server appends its flags to the file as lines. */
import { type CommandLine, isUnresolved, strayArguments } from '../../../../domain/model/systems/command-line.ts';
import { entryPointInputs, readPaths } from '../shared/agent-flags.ts';
import { quoteArgument } from './redis-syntax.ts';

const OFFICIAL_IMAGE = /(^|^docker\.io\/|library\/|valkey\/)(redis|valkey)([:@]|$)/;
const NO_SERVER = /^(-[vh]|--(version|help|sentinel|test-memory|check-system))$/;
const SEVERAL_VALUES = /^(bind|client-output-buffer-limit|loadmodule|rename-command|replicaof|save|slaveof|user)\b/;
const REPLICA_PASSWORD = /^[ \t]*(?:master|primary)auth .*/gim;

function parseFlags(args: readonly string[]): { lines: string[]; stray: string[] } {
  const lines: string[] = [];
  const stray: string[] = [];
  for (const arg of args) {
    const line = lines.at(-1);
    const needsValue = line !== undefined && !/[\s=]/.test(line);
    if (arg.startsWith('--') && (!needsValue || line === 'save')) lines.push(arg.slice(2));
    // A variable after a complete directive may hold further flags.
    else if (line === undefined || (isUnresolved(arg) && !needsValue && !SEVERAL_VALUES.test(line))) stray.push(arg);
    else lines[lines.length - 1] = `${line} ${quoteArgument(arg)}`;
  }
  return { lines: lines.map((line) => (line === 'save' ? 'save ""' : line)), stray };
}

export const redisCommandLine: CommandLine = {
  program: /^(redis|valkey)(-stack)?(-server|-cluster)?$/,
  reconfiguration:
    /(?<!(npm|yarn|pip3?|git|gcloud|kubectl) )\b(config set|acl (setuser|deluser|load)|module load(ex)?)(?![\w-])/,
  ownFlag: /^--cluster-(enabled|node-timeout)\b/,
  translate(start) {
    const { args, files } = start;
    if (args.some((arg) => NO_SERVER.test(arg))) return undefined;
    const paths = args.slice(0, 1).filter((arg) => !arg.startsWith('--'));
    const read = readPaths(paths, files, []);
    const { lines, stray } = parseFlags(args.slice(paths.length));
    const inputs = entryPointInputs(
      start,
      /^(REDIS|VALKEY)_/,
      start.variables.has('VALKEY_EXTRA_FLAGS') ? undefined : OFFICIAL_IMAGE,
    );
    return { texts: [...read.texts, ...lines], left: { ...read.left, ...strayArguments(stray), ...inputs } };
  },
  join(texts) {
    const text = texts.join('\n');
    const [, password] = [...text.matchAll(/^[ \t]*requirepass (.*)/gim)].at(-1) ?? [];
    if (password === undefined || /^\s*(master|primary)user /im.test(text)) return text;
    // The placeholders of two variables differ even if their values do not, which would lock the replicas out.
    return text.replace(REPLICA_PASSWORD, (line) => (isUnresolved(line + password) ? `masterauth ${password}` : line));
  },
};
