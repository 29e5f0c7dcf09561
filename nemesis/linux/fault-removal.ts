/** Removes everything that hearsay adds to a network namespace that it does not own, and reads back what remains. */
import { ROOT } from './link-qdiscs.ts';
import { QUEUE_RULE, QUEUED, removalOf } from './packet-filter.ts';

export interface NamespaceCommandResult {
  /** Undefined if the command failed to start or was killed. */
  readonly exitCode: number | undefined;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs a command in the namespace. */
type RunInNamespace = (command: readonly string[]) => Promise<NamespaceCommandResult>;

const COMMAND_NOT_FOUND = 127;
const NOT_IN_KERNEL = /not supported|Table does not exist/i;

/**
 * Runs a listing command. A missing tool or kernel module means an empty list. Any other failure throws: it does not
 * prove absence.
 */
async function list(run: RunInNamespace, command: readonly string[]): Promise<string> {
  const { exitCode, stdout, stderr } = await run(command);
  if (exitCode === 0) return stdout;
  if (exitCode === COMMAND_NOT_FOUND || NOT_IN_KERNEL.test(stderr)) return '';
  throw new Error(`${command.join(' ')}: ${stderr.trim().split('\n')[0]}`);
}

async function findObjects(run: RunInNamespace) {
  const tables = await list(run, ['nft', 'list', 'tables', 'ip']);
  const rules = await list(run, ['iptables', '-w', '-t', 'mangle', '-S', 'PREROUTING']);
  const qdiscs = await list(run, ['tc', 'qdisc', 'show']);
  const captures = (text: string, pattern: RegExp) => [...text.matchAll(pattern)].map(([, name = '']) => name);
  return {
    tables: captures(tables, /^table ip (hearsay(?:_\w+)?)$/gm),
    queueRules: rules.split('\n').filter((rule) => rule.includes(`--mark 0x${QUEUED.toString(16)} -j NFQUEUE`)).length,
    devices: captures(qdiscs, new RegExp(`^qdisc \\S+ ${ROOT} dev (\\S+) root`, 'gm')),
  };
}

/** Removes hearsay's tables, rules and qdiscs. Failed deletions are ignored; verify with `findFaults`. */
export async function removeFaults(run: RunInNamespace): Promise<void> {
  const { tables, queueRules, devices } = await findObjects(run);
  for (const table of tables) await run(['nft', 'delete', 'table', 'ip', table]);
  for (const device of devices) await run(['tc', 'qdisc', 'del', 'dev', device, 'root']);
  for (let rule = 0; rule < queueRules; rule++) await run(['iptables', ...removalOf(QUEUE_RULE)]);
  if (queueRules > 0) await removeEmptyMangleTable(run);
}

/** The table that iptables-nft creates for the NFQUEUE rule and leaves behind after the rule is deleted. */
const EMPTY_MANGLE_TABLE =
  'table ip mangle { chain PREROUTING { type filter hook prerouting priority mangle; policy accept; } }';

async function removeEmptyMangleTable(run: RunInNamespace): Promise<void> {
  const { stdout } = await run(['nft', 'list', 'table', 'ip', 'mangle']);
  if (stdout.replace(/\s+/g, ' ').trim() === EMPTY_MANGLE_TABLE) await run(['nft', 'delete', 'table', 'ip', 'mangle']);
}

/** Lists hearsay's tables, rules and qdiscs in the namespace. Rejects if they cannot be listed. */
export async function findFaults(run: RunInNamespace): Promise<string[]> {
  const { tables, queueRules, devices } = await findObjects(run);
  return [
    ...tables.map((table) => `nft table ip ${table}`),
    ...(queueRules > 0 ? ['NFQUEUE rule in iptables -t mangle'] : []),
    ...devices.map((device) => `qdisc ${ROOT} on ${device}`),
  ];
}
