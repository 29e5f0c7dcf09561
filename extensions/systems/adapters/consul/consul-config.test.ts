import { X509Certificate } from 'node:crypto';
import { expect, it } from 'vitest';
import { NO_EFFECT, REPLACED, SET_BY_HEARSAY } from '../../../../harness/adapters/config-rules.ts';
import { faultFreeConditions } from '../../../../impl/protocol.testkit.ts';
import { type Conditions, settingsOf } from '../../../../impl/protocol.ts';
import { consul } from './consul.ts';
import { consulBounds, consulRetentionMs } from './consul-claims.ts';
import { readConsulConfig } from './consul-config.ts';
import { type AgentSelf, compareAgent } from './consul-read-back.ts';

const FILE = {
  datacenter: 'east',
  server: true,
  retry_join: ['provider=aws'],
  encrypt: 'hunter2',
  log_level: 'WARN',
  acl: { tokens: { agent: 'hunter2' } },
  watches: [{ type: 'keyprefix', args: ['page-me.sh'] }],
  performance: { raft_multiplier: 1, rpc_hold_timeout: '3s' },
  gossip_lan: { probe_interval: '2s', suspicion_mult: 6, gossip_nodes: 4 },
};

it('extracts settings and pass-through keys, excluding secrets, addresses and programs', () => {
  const { settings, lines, left } = readConsulConfig(JSON.stringify(FILE, undefined, 2));
  expect(settings).toEqual({ encrypt: true, raftMultiplier: 1, probeIntervalMs: 2000, suspicionMult: 6 });
  expect(lines).toEqual([
    '"datacenter": "east"',
    '"server": true',
    '"log_level": "WARN"',
    '"performance.rpc_hold_timeout": "3s"',
    '"gossip_lan.gossip_nodes": 4',
  ]);
  expect(left).toEqual({
    retry_join: SET_BY_HEARSAY,
    encrypt: REPLACED,
    'acl.tokens': REPLACED,
    watches: 'runs a handler',
  });
  expect(readConsulConfig(lines.join('\n'))).toEqual({ settings: {}, lines, left: {} });
  expect(readConsulConfig('{}').lines).toEqual([]);
});

it('passes all Raft settings on to the members', () => {
  const raft = {
    raft_prevote_disabled: true,
    raft_protocol: 3,
    raft_snapshot_interval: '5s',
    raft_snapshot_threshold: 99,
    raft_trailing_logs: 200,
    raft_boltdb: { NoFreelistSync: true },
    raft_logstore: { backend: 'wal', wal: { segment_size_mb: 16 }, verification: { enabled: true, interval: '60s' } },
  };
  const { lines, left } = readConsulConfig(JSON.stringify(raft));
  expect(left).toEqual({});
  expect(readConsulConfig(lines.join('\n')).lines).toEqual(lines);
  const member = { name: 'n1', place: 0, address: '198.18.0.2', others: [], settings, isBack: false, config: lines };
  expect(JSON.parse(consul.command(member).files?.['consul.json'] ?? '')).toMatchObject(raft);
});

const settings = settingsOf(consul.settings, 'default');

it("merges imported keys into a member's configuration, where adapter settings take precedence", () => {
  const member = { name: 'n4', place: 3, address: '198.18.0.5', others: [], settings, isBack: false };
  const config = ['"limits.rpc_rate": 5', '"gossip_lan.gossip_nodes": 4', '"performance.raft_multiplier": 9'];
  const text = consul.command({ ...member, config }).files?.['consul.json'] ?? '';
  expect(JSON.parse(text)).toMatchObject({
    node_name: 'n4',
    limits: { rpc_rate: 5 },
    performance: { raft_multiplier: 5 },
    gossip_lan: { gossip_nodes: 4, probe_interval: '1000ms', suspicion_mult: 4 },
  });
});

it('suspicionMult raises the detection bound, and has its default in plans that omit it', () => {
  const conditions = { n: 7, effects: [], livesLost: [], load: new Map(), schedulingMs: 0 } as unknown as Conditions;
  const detectionBoundMs = (overrides: object): number =>
    consulBounds({ ...settings, ...overrides }, conditions).detectionMs ?? 0;
  expect(detectionBoundMs({ suspicionMult: 8 })).toBeGreaterThan(detectionBoundMs({}));
  expect(detectionBoundMs({ suspicionMult: undefined })).toBe(detectionBoundMs({}));
});

const [SERVER, CLIENT] = [0, 6];

function memberWith(text: string, place = SERVER, set = {}) {
  const { lines, settings: read } = readConsulConfig(text);
  // A plan with other lines would be refused.
  expect(readConsulConfig(lines.join('\n')).lines).toEqual(lines);
  const member = { name: `n${place + 1}`, place, address: '127.0.0.2', others: [], isBack: false };
  return { ...member, settings: { ...settings, ...read, ...set }, config: lines };
}

const agentWith = (...given: Parameters<typeof memberWith>) =>
  JSON.parse(consul.command(memberWith(...given)).files?.['consul.json'] ?? '');

const caveatsOf = (text: string): string[] =>
  Object.entries(readConsulConfig(text).left).flatMap(([key, why]) =>
    [NO_EFFECT, REPLACED, SET_BY_HEARSAY].includes(why) ? [] : key,
  );

it.each([
  'limits { kv_max_value_size = 9223372036854775807 }\nlimits "request_limits" { mode = "enforcing" }',
  '{"Limits": [{"kv_max_value_size": 9223372036854775807, "request_limits": [{"mode": "enforcing"}]}], "ui": null}',
])('reads blocks and large numbers in %s', (text) => {
  expect(consul.command(memberWith(text)).files?.['consul.json']).toContain(
    '"limits":{"kv_max_value_size":9223372036854775807,"request_limits":{"mode":"enforcing"}}',
  );
});

it.each([
  ['bootstrap_expect = 5', { servers: 5 }],
  ['bootstrap_expect = 0', {}],
  ['reconnect_timeout = "0s"', { reconnectTimeoutMs: 72 * 3_600_000 }],
  ['server = true, leave_on_terminate = true', { leaveOnTerminate: 'all' }],
  ['server = true, leave_on_terminate = false', { leaveOnTerminate: 'clients' }],
  ['server = false, leave_on_terminate = true', { leaveOnTerminate: 'clients' }],
  ['server = false, leave_on_terminate = false', { leaveOnTerminate: 'none' }],
  ['acl_datacenter = "dc1"', { acl: true }],
  ['verify_outgoing = false, verify_server_hostname = true', { tls: true }],
  ['tls { defaults { verify_outgoing = true }, internal_rpc { verify_outgoing = false } }', { tls: false }],
])('%s gives the settings %j', (text, expected) => {
  expect(readConsulConfig(text).settings).toEqual(expected);
});

it('applies retry_max to all agents, and advertise_reconnect_timeout to clients and the retention time', () => {
  const text = 'retry_max = 3, advertise_reconnect_timeout = "100h"';
  expect(agentWith(text, CLIENT)).toMatchObject({ retry_max: 3, advertise_reconnect_timeout: '100h' });
  expect(agentWith(text).retry_max).toBe(3);
  expect(agentWith(text)).not.toHaveProperty('advertise_reconnect_timeout');
  const conditions = faultFreeConditions(7, { config: readConsulConfig(text).lines });
  expect(consulRetentionMs(settings, { status: 'dead' }, conditions)).toBeGreaterThan(100 * 3_600_000);
});

const TLS = `datacenter = "East", domain = "corp."
  tls "defaults" { ca_file = "/ca", verify_incoming = true, verify_server_hostname = true, tls_min_version = "TLSv1_2" }
  tls "https" { verify_incoming = false }`;

it('runs TLS with a certificate for the name that peers verify, unless the setting overrides it', () => {
  const verified = (isOn: boolean) => ({
    verify_outgoing: isOn,
    verify_incoming_rpc: isOn,
    verify_server_hostname: isOn,
  });
  expect(agentWith(TLS)).toMatchObject({ ...verified(true), verify_incoming_https: false, tls_min_version: 'tls12' });
  const certificate = new X509Certificate(consul.command(memberWith(TLS)).files?.[agentWith(TLS).cert_file] ?? '');
  expect(certificate.checkHost('server.east.corp')).toBeDefined();
  expect(agentWith(TLS, SERVER, { tls: false })).toMatchObject(verified(false));
  expect(agentWith('', SERVER, { tls: true })).toMatchObject(verified(true));
  expect(caveatsOf(TLS)).toEqual([]);
});

it.each(['allow_tls', 'tls'])('gives each role its side of auto_encrypt.%s', (key) => {
  const [server, client] = [SERVER, CLIENT].map((place) => agentWith(`${TLS} auto_encrypt { ${key} = true }`, place));
  expect([server.auto_encrypt, client.auto_encrypt]).toEqual([{ allow_tls: true }, { tls: true }]);
  expect(client).not.toHaveProperty('cert_file');
});

it.each(['node_id = "x"', 'disable_host_node_id = false'])('gives each member a stable id for %s', (text) => {
  expect(new Set([0, 1, 1].map((place) => agentWith(text, place).node_id)).size).toBe(2);
});

it('passes on no secret, program or host, and names what may change results', () => {
  const text = `acl { enabled = true, tokens { initial_management = "hunter2" } }
    acl_token = "hunter2", node_meta { Rack = "r1", api_key = "hunter2" }
    retry_join = ["provider=aws secret_access_key=hunter2"], retry_join_wan = ["hunter2"], start_join_wan = []
    telemetry { circonus_api_token = "hunter2" }, recursors = ["hunter2"], log_file = "/hunter2"
    connect { ca_config { token = "hunter2" } }, auto_config { intro_token = "hunter2" }
    services { name = "a.b", token = "hunter2", tags = ["v1", "auth=hunter2"], check { args = ["hunter2"] } }
    services { name = "c", connect { sidecar_service {} } }
    datacenter = "a", primary_datacenter = "b", new_key = "hunter2", new_flag = false`;
  expect(JSON.stringify(readConsulConfig(text))).not.toContain('hunter2');
  expect(agentWith(text)).toMatchObject({
    acl: { enabled: true },
    node_meta: { Rack: 'r1' },
    primary_datacenter: 'a',
    services: [{ name: 'a.b', tags: ['v1', 'x'.repeat(12)] }, { name: 'c' }],
  });
  expect(caveatsOf(text).join(' ')).toBe(
    'retry_join_wan connect.ca_config auto_config services.check services.connect primary_datacenter new_key new_flag',
  );
  expect(readConsulConfig('"services.a": {"name":"a","check":{"args":["sh"]}}').lines).toEqual([
    '"services.a": {"name":"a"}',
  ]);
});

it.each<AgentSelf['DebugConfig']>([
  { VerifyOutgoing: true, TLSMinVersion: 'tls12', ACLTokenTTL: '1m30s' },
  {
    TLS: { InternalRPC: { VerifyOutgoing: true, TLSMinVersion: 'TLSv1_2' } },
    ACLResolverSettings: { ACLTokenTTL: '1m30s' },
  },
])('reads the configuration back from %j', (fields) => {
  const member = memberWith(`${TLS} acl { enabled = true, token_ttl = "90s" }, retry_max = 3`);
  const compared = compareAgent(member, { DebugConfig: { ...fields, ConsulRaftElectionTimeout: '2s' } });
  expect(compared).toMatchObject({
    verify_outgoing: { configured: 'true', effective: 'true' },
    tls_min_version: { configured: 'tls12', effective: 'tls12' },
    'acl.token_ttl': { configured: '90000ms', effective: '90000ms' },
    'performance.raft_multiplier': { configured: '5', effective: '2' },
    retry_max: { configured: '3', effective: undefined },
  });
  expect(Object.keys(compared).join()).not.toContain('tokens');
});
