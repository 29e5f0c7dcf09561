/**
 * The flags of `consul agent` (agent/config/flags.go). Files come first, then flags, then `-hcl` (`newBuilder` in
 * builder.go).
 */
import { posix } from 'node:path';
import {
  type CommandLine,
  isUnresolved,
  type NativeConfig,
  type ServerFiles,
  type ServerStart,
  strayArguments,
} from '../../../../domain/model/systems/command-line.ts';
import { entryPointInputs, type FlagTable, jsonFileOf, parseGoFlags, readPaths } from '../shared/agent-flags.ts';

const FLAGS: FlagTable = {
  text: `advertise:advertise_addr advertise-wan:advertise_addr_wan alt-domain bind:bind_addr client:client_addr config-format
    data-dir datacenter default-query-time domain encrypt log-file log-level log-rotate-duration max-query-time
    node:node_name node-id pid-file retry-interval retry-interval-wan segment serf-lan-bind:serf_lan serf-wan-bind:serf_wan
    ui-content-path ui-dir`,
  number: `bootstrap-expect check_output_max_size dns-port:ports.dns grpc-port:ports.grpc grpc-tls-port:ports.grpc_tls
    http-port:ports.http https-port:ports.https log-rotate-bytes log-rotate-max-files protocol raft-protocol retry-max
    retry-max-wan serf-lan-port:ports.serf_lan serf-wan-port:ports.serf_wan server-port:ports.server`,
  boolean: `auto-reload-config bootstrap dev disable-host-node-id disable-keyring-file enable-local-script-checks
    enable-script-checks log-json non-voting-server read-replica rejoin:rejoin_after_leave server syslog:enable_syslog ui`,
  list: `allow-write-http-from:http_config.allow_write_http_from config-dir:paths config-file:paths hcl join:start_join
    join-wan:start_join_wan primary-gateway:primary_gateways recursor:recursors retry-join retry-join-wan
    serf-lan-allowed-cidrs serf-wan-allowed-cidrs`,
  map: 'node-meta',
};

const EXTENSIONS = ['.hcl', '.json'];
const OFFICIAL_IMAGE = /(^|^docker\.io\/|library\/|hashicorp\/)consul(-enterprise)?([:@]|$)/;

/**
 * The image's docker-entrypoint.sh writes CONSUL_LOCAL_CONFIG into a directory, which it passes before all other flags.
 */
function readFiles({ image, isDirect, variables, files }: ServerStart, paths: readonly string[]): NativeConfig {
  if (image === undefined) return readPaths(paths, files, EXTENSIONS);
  const directory = posix.resolve('/', variables.get('CONSUL_CONFIG_DIR') || '/consul/config');
  const local = variables.get('CONSUL_LOCAL_CONFIG');
  const inImage: ServerFiles = {
    read: (path) => (local && path === `${directory}/local.json` ? local : files.read(path)),
    list: (path) =>
      posix.resolve('/', path) === directory
        ? [...(files.list(path) ?? []), ...(local ? ['local.json'] : [])]
        : files.list(path),
  };
  return readPaths(isDirect ? paths : [directory, ...paths], inImage, EXTENSIONS);
}

/** Quotes the placeholders that stand for a number or a boolean, so that the text can be parsed. */
const quotePlaceholders = (text: string): string =>
  text.replace(/"(?:\\.|[^"\\\n])*"|\w+/g, (token) => (token[0] !== '"' && isUnresolved(token) ? `"${token}"` : token));

export const consulCommandLine: CommandLine = {
  program: /(^|-)consul(-enterprise)?$/,
  reconfiguration: /\b(autopilot set-config|consul reload)\b/,
  ownFlag: /^--?(hcl|serf-lan-\w+)\b/,
  extensions: EXTENSIONS,
  translate(start) {
    const [command = 'agent'] = start.args;
    if (!/^agent$|^-(?!-?(v|version|h|help|autocomplete-install)$)/.test(command)) return undefined;
    const { values, left } = parseGoFlags(start.args.slice(command === 'agent' ? 1 : 0), FLAGS, ':');
    const { paths = [], hcl = [], dev, config_format, ...keys } = values;
    if (dev) left['-dev'] = 'members do not run in development mode';
    if (config_format) left['-config-format'] = 'only .hcl and .json files of directories are read';
    const read = readFiles(start, paths as string[]);
    const texts = [...read.texts, ...jsonFileOf(keys), ...(hcl as string[])];
    const unknown = texts.filter((text) => isUnresolved(text) && /^\w+$/.test(text.trim()));
    const inputs = entryPointInputs(start, /^CONSUL_(?!LOCAL_CONFIG$|CONFIG_DIR$)/, OFFICIAL_IMAGE);
    return {
      texts: texts.filter((text) => !unknown.includes(text)).map(quotePlaceholders),
      left: { ...read.left, ...left, ...strayArguments(unknown), ...inputs },
    };
  },
};
