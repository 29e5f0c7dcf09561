import { expect, it } from 'vitest';
import { type Conditions, settingsOf } from '../../../../impl/protocol.ts';
import { consul } from './consul.ts';
import { consulBounds } from './consul-claims.ts';
import { readConsulConfig } from './consul-config.ts';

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
    '"log_level": "WARN"',
    '"performance.rpc_hold_timeout": "3s"',
    '"gossip_lan.gossip_nodes": 4',
  ]);
  expect(Object.keys(left)).toEqual(['datacenter', 'server', 'retry_join', 'encrypt', 'acl', 'watches']);
  expect(readConsulConfig(lines.join('\n'))).toEqual({ settings: {}, lines, left: {} });
  expect(readConsulConfig('{}').lines).toEqual([]);
  expect(() => readConsulConfig('server = true')).toThrowErrorMatchingInlineSnapshot(
    `[Error: it is not a JSON object; HCL is not supported]`,
  );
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
