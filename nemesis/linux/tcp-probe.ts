/** Probes whether this kernel and its tools can break single TCP connections. */
import { tcpFault } from '../tcp-fault.ts';
import { CommandError } from './shell.ts';
import { DISCARD_ROUTE, tcpBatch } from './tcp-rules.ts';
import { unsupportedFaultsError } from './unsupported.ts';

export const TCP_FEATURE = {
  name: 'faults of single TCP connections',
  hint: 'install iproute2, nftables and perl, on a kernel with INET_DIAG_DESTROY, NFT_REJECT, NFT_NUMGEN and IP_MULTIPLE_TABLES',
} as const;

export const CANNOT_RESET = 'ss --kill closes no socket';

/** `ss` inherits a socket that listens on loopback, and prints it only if the kernel has closed it. */
const CLOSE_OWN_SOCKET = `perl -e '$^F = 9; socket(S, 2, 1, 0); bind(S, pack("SnC4x8", 2, 7946, 127, 0, 0, 1)) && listen(S, 1) && exec(qw(ss -HtnlK src 127.0.0.1:7946)); die "ss: $!"'`;

/** Resolves to what is missing, if anything. `run` executes a script in a temporary network namespace. */
export async function whyNoTcpFaults(run: (script: string) => Promise<string>): Promise<string | undefined> {
  const rules = tcpBatch([{ number: 0, mode: 'flap', next: { to: ['198.18.0.1'], from: [] } }]);
  const script = [
    'set -e; PATH=$PATH:/usr/sbin:/sbin',
    `ip -batch - <<'END'\nlink set lo up\n${DISCARD_ROUTE}END`,
    `nft -f - <<'END'\n${rules}END`,
    `${CLOSE_OWN_SOCKET}\n`,
  ];
  try {
    return (await run(script.join('\n'))).trim() === '' ? CANNOT_RESET : undefined;
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    return error.message.replace(/ add .*/, '');
  }
}

export const noTcpFaultsError = (reason: string): Error =>
  unsupportedFaultsError([{ type: tcpFault.type, reason, hint: TCP_FEATURE.hint }]);
