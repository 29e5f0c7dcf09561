/**
 * A crash together with its host, as at a power loss. No FIN, RST or ICMP error tells the peers, so only their timeouts
 * can detect it.
 */
import type { FaultDefinition } from './contract/nemesis.ts';
import { crashOf, type KillFault } from './kill.ts';
import type { TargetSpec } from './targets.ts';

export const hostFailure: FaultDefinition<KillFault<'host-failure'>, TargetSpec> = {
  ...crashOf('host-failure'),
  summary: 'crash without closing connections, then restart',
  doc:
    'crashes members with their hosts: unlike after --kill, peers get no FIN, RST or ICMP error, so detection depends on their ' +
    'timeouts. Targets and restart as for --kill',
  colour: '#1a237e',
  needs: ['kill', 'host-failure'],
  process: ({ restart }) => ({ action: 'kill', back: restart, isSilent: true }),
};
