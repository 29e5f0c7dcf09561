/** The flags of `serf agent`, which override its files (`readConfig` in cmd/serf/command/agent/command.go). */
import type { CommandLine } from '../../../../domain/model/systems/command-line.ts';
import { entryPointInputs, type FlagTable, jsonFileOf, parseGoFlags, readPaths } from '../shared/agent-flags.ts';

const FLAGS: FlagTable = {
  text: `advertise bind broadcast-timeout discover encrypt:encrypt_key iface:interface keyring-file log-level
    mdns-iface:mdns.interface node:node_name profile retry-interval role rpc-addr snapshot:snapshot_path tags-file`,
  number: 'protocol retry-max:retry_max_attempts',
  boolean: `disable-compression mdns-disable-ipv4:mdns.disable_ipv4 mdns-disable-ipv6:mdns.disable_ipv6
    rejoin:rejoin_after_leave replay:replay_on_join syslog:enable_syslog`,
  list: 'config-dir:paths config-file:paths event-handler:event_handlers join:start_join retry-join',
  map: 'tag:tags',
};

export const serfCommandLine: CommandLine = {
  program: /(^|-)serf$/,
  reconfiguration: /\bserf tags\b/,
  ownFlag: /^--?(rpc-addr|event-handler)\b/,
  translate(start) {
    const [command = 'agent'] = start.args;
    if (!/^agent$|^-(?!-?(v|version|h|help)$)/.test(command)) return undefined;
    const { values, left } = parseGoFlags(start.args.slice(command === 'agent' ? 1 : 0), FLAGS, '=');
    // A flag that is false or empty does not override a file.
    const {
      paths = [],
      disable_compression,
      ...keys
    } = Object.fromEntries(Object.entries(values).filter(([key, value]) => value || key.startsWith('tags.')));
    if (disable_compression) left['-disable-compression'] = 'members compress their messages';
    const read = readPaths(paths as string[], start.files, ['.json']);
    return {
      texts: [...read.texts, ...jsonFileOf(keys)],
      left: { ...read.left, ...left, ...entryPointInputs(start, /^SERF_/) },
    };
  },
};
