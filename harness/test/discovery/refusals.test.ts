/** What hearsay says about a cluster that does not form, and about what it does not do. */
import { expect, it } from 'vitest';
import { LISTS_ALL } from '../../../domain/model/plans/groups.ts';
import { type StartingProcess, withLikelyCause } from '../../adapters/driver/start-cause.ts';
import { describeUnformed } from '../../adapters/driver/unformed-cluster.ts';
import { parseSuite } from '../../gates/suite/file/read-suite.ts';
import type { RunOptions } from '../../library/types.ts';
import { adapterAt, planOf } from './discovery.testkit.ts';

/** `views` has the digits of the members that each lists as alive, or undefined if port 80 refuses the adapter. */
function explain(views: readonly (string | undefined)[], process: Partial<StartingProcess> = {}): string {
  const report = describeUnformed({
    views: views.map((alive, index) => ({
      member: `n${index + 1}`,
      view: alive === undefined ? undefined : Object.fromEntries([...alive].map((digit) => [`n${digit}`, 'alive'])),
      problem: 'refused',
      refusedPort: 80,
    })),
    lists: LISTS_ALL,
    afterMs: 70_000,
    isCustomAdapter: true,
    unlistedBecause: undefined,
  });
  const processes = report.unformed?.members.map((member) => ({
    member,
    log: [],
    ports: [],
    sockets: [],
    hasTriedIpv6: false,
    ...process,
  }));
  const { reason, hint = 'no hint' } = withLikelyCause(report, processes ?? [], true);
  return `${reason}; ${hint}`;
}

const socket = (transport: 'tcp' | 'udp', port: number, kind?: 'loopback' | 'ipv6') =>
  ({ transport, port, isLoopback: kind === 'loopback', isIpv6: kind === 'ipv6' }) as const;

it('says who lacks whom, quotes each error once, and names the likely cause', () => {
  expect([
    explain(['1', '2', '3'], { log: ['WARN join 1 failed', 'tick'] }),
    explain(['1234', '1234', '123', '124']),
    explain(['1', '2'], { hasTriedIpv6: true }),
    explain(['1', '2'], { log: ['error: dial [ff0e::1]:45588: no route'] }),
    explain(['1', '2'], { sockets: [socket('udp', 7000, 'ipv6')] }),
    explain(['1', '2'], { sockets: [socket('udp', 7000, 'loopback'), socket('tcp', 80)] }),
    explain([undefined], { sockets: [socket('tcp', 80, 'loopback')] }),
    explain([undefined], { ports: [81], sockets: [socket('tcp', 81)] }),
    explain([undefined, '2'], { log: ['loading 3 of 9'] }),
  ]).toMatchInlineSnapshot(`
    [
      "after 70 s n1, n2, n3 do not list any other member as alive; n1 logs: WARN join 1 failed; no hint",
      "after 70 s n3 does not list n4 as alive; n4 does not list n3 as alive; if they need not, say who lists whom in the adapter's groups",
      "after 70 s n1 does not list n2 as alive; n2 does not list n1 as alive; n1 tries to reach an IPv6 address, and the test network has no IPv6, so configure IPv4",
      "after 70 s n1 does not list n2 as alive; n2 does not list n1 as alive; n1 logs: error: dial [ff0e::1]:45588: no route; n1 tries to reach an IPv6 address, and the test network has no IPv6, so configure IPv4",
      "after 70 s n1 does not list n2 as alive; n2 does not list n1 as alive; n1 has only IPv6 sockets for UDP, and the test network has no IPv6, so configure IPv4",
      "after 70 s n1 does not list n2 as alive; n2 does not list n1 as alive; n1 has UDP port 7000 only at a loopback address; if peers need one, bind it to the member's address or to 0.0.0.0",
      "n1 listens on port 80 only at a loopback address; bind it to the member's address or to 0.0.0.0",
      "the adapter's view() connects to port 80, but n1 listens on TCP port 81; correct the port or, if it opens only once others are running, add startsTogether: true to the adapter",
      "after 70 s cannot read the view of n1 (refused); n2 does not list n1 as alive; n1 is running and accepts no TCP connections from other hosts, and its log ends with: loading 3 of 9; if it needs longer to start, raise the adapter's startMs",
    ]
  `);
});

it.each<[object, string]>([
  [{ ipv6: true }, 'does not support IPv6'],
  [{ composeFile: 'stack.yaml' }, 'does not start a cluster from a Compose file'],
  [{ cluster: 'compose' }, 'does not start a cluster from a Compose file'],
  [{ attach: 'deploy/docker-compose.yml' }, 'does not start a cluster from a Compose file'],
])('refuses %j', async (options, message) => {
  const given: RunOptions = { system: adapterAt('adapter'), ...options };
  const file = JSON.stringify({ ...given, scenarios: { a: {} } });
  await expect((async () => planOf(parseSuite(file, 'hearsay.yaml').scenarios[0]?.options ?? {}))()).rejects.toThrow(
    message,
  );
});
