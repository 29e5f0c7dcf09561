/** Adds to the report of a cluster that has not formed what its processes log, and the likely cause. */
import { describePorts } from '../../../domain/model/results/harm.ts';
import { listed } from '../../../util/format.ts';
import { hasTriedIpv6, listeningPorts, logTail, type OpenPort, openPorts } from './process-state.ts';
import type { FailedReport } from './unformed-cluster.ts';

export interface StartingProcess {
  readonly member: string;
  readonly log: readonly string[];
  /** These are undefined or empty if its network namespace cannot be read. */
  readonly ports: readonly number[] | undefined;
  readonly sockets: readonly OpenPort[];
  readonly hasTriedIpv6: boolean;
}

export const inspectStart = (member: string, output: string | undefined, pid: number | undefined): StartingProcess => ({
  member,
  log: logTail(output),
  ports: listeningPorts(pid),
  sockets: [...(openPorts(pid, 'tcp') ?? []), ...(openPorts(pid, 'udp') ?? [])],
  hasTriedIpv6: hasTriedIpv6(pid),
});

const TROUBLE = /err|warn|fatal|fail|exception|cannot|unable|refused|unreachable|timed? ?out/i;
const IPV6_ADDRESS = /\b(udp|tcp|ipv)6\b|\b(fe80|ff0\w)::|\[[\da-f]*(:[\da-f]*){2,}\]:\d/i;
const USE_IPV4 = 'the test network has no IPv6, so configure IPv4';
const BIND = "bind it to the member's address or to 0.0.0.0";

/** `processes` are those of `unformed.members`. The first is the one whose start fails, if its view is unread. */
export function withLikelyCause(
  report: FailedReport,
  processes: readonly StartingProcess[],
  isCustomAdapter: boolean,
): FailedReport {
  const { reason, unformed, unreadView } = report;
  const [first] = processes;
  if (unformed === undefined || first === undefined) return report;
  if (unreadView === undefined) {
    const errors = Map.groupBy(processes, ({ log }) =>
      log.findLast((line) => TROUBLE.test(line))?.replace(/\d+/g, '0'),
    );
    const quotes = [...errors].flatMap(([error, [one]]) =>
      error === undefined ? [] : `${one?.member} logs: ${one?.log.findLast((line) => TROUBLE.test(line))}`,
    );
    const groups =
      isCustomAdapter && unformed.hasCompleteView
        ? "if they need not, say who lists whom in the adapter's groups"
        : undefined;
    return {
      ...report,
      reason: [reason, ...quotes].join('; '),
      hint: groups ?? processes.map(whyUnreachable).find(Boolean),
    };
  }
  const [{ member, log, ports, sockets }, { refusedPort }] = [first, unreadView];
  const together = 'only once others are running, add startsTogether: true to the adapter';
  if (
    sockets.some(({ port, transport }) => transport === 'tcp' && port === refusedPort) &&
    !ports?.includes(refusedPort ?? 0)
  )
    return { ...report, reason: `${member} listens on port ${refusedPort} only at a loopback address`, hint: BIND };
  if (refusedPort !== undefined && ports?.length && !ports.includes(refusedPort)) {
    const what = `the adapter's view() connects to port ${refusedPort}, but ${member} ${describePorts(ports)}`;
    return { ...report, reason: what, hint: `correct the port or, if it opens ${together}` };
  }
  const listens = ports === undefined ? '' : ` and ${describePorts(ports)}`;
  const output = log.length === 0 ? 'its log is empty' : `its log ends with: ${log.at(-1)}`;
  const slow = `if it needs longer to start, raise the adapter's startMs${unformed.isAlone ? `; if it responds ${together}` : ''}`;
  const hint = whyUnreachable({ ...first, sockets: [] }) ?? (isCustomAdapter ? slow : undefined);
  return { ...report, reason: `${reason}; ${member} is running${listens}, and ${output}`, hint };
}

/** The strongest evidence comes first. */
function whyUnreachable({ member, log, sockets, hasTriedIpv6 }: StartingProcess): string | undefined {
  if (hasTriedIpv6 || log.some((line) => TROUBLE.test(line) && IPV6_ADDRESS.test(line)))
    return `${member} tries to reach an IPv6 address, and ${USE_IPV4}`;
  const isReachable = ({ transport, port }: OpenPort): boolean =>
    sockets.some((other) => other.transport === transport && other.port === port && !other.isLoopback);
  const hidden = new Set(
    sockets.filter((one) => !isReachable(one)).map(({ transport, port }) => `${transport.toUpperCase()} port ${port}`),
  );
  if (hidden.size > 0)
    return `${member} has ${listed([...hidden])} only at a loopback address; if peers need one, ${BIND}`;
  const udp = sockets.filter(({ transport }) => transport === 'udp');
  if (udp.length > 0 && udp.every(({ isIpv6 }) => isIpv6))
    return `${member} has only IPv6 sockets for UDP, and ${USE_IPV4}`;
  return undefined;
}
