import { expect, it } from 'vitest';
import { serf } from './serf.ts';
import { readSerfConfig } from './serf-config.ts';

const FILE = {
  node_name: 'web1',
  Bind: '10.0.0.1',
  encrypt_key: 'hunter2',
  event_handlers: ['page-me.sh'],
  profile_path: '/x',
  profile: 'wan',
  Reconnect_Timeout: '72h',
  snapshot_path: '/var/lib/serf',
  tags: { role: 'web' },
  log_level: 'warn',
};

it('extracts settings and pass-through keys, excluding the encryption key, addresses and scripts', () => {
  const { settings, lines, left } = readSerfConfig(JSON.stringify(FILE, undefined, 2));
  expect(settings).toEqual({ encrypt: true, profile: 'wan', reconnectTimeoutMs: 72 * 3_600_000, snapshot: true });
  expect(lines).toEqual(['"tags": {"role":"web"}', '"log_level": "warn"']);
  expect(Object.keys(left)).toEqual(['node_name', 'bind', 'encrypt_key', 'event_handlers', 'profile_path']);
  expect(readSerfConfig(lines.join('\n'))).toEqual({ settings: {}, lines, left: {} });
  expect(readSerfConfig('{}').lines).toEqual([]);
});

it("merges imported keys into a member's configuration, but keeps the member's name", () => {
  const settings = { profile: 'lan', retryIntervalMs: 1, reconnectIntervalMs: 1, reconnectTimeoutMs: 1 } as const;
  const flags = { snapshot: false, seedsAtReturn: true, newAddressAtReturn: false };
  const config = ['"log_level": "warn"', '"node_name": "x"'];
  const member = {
    name: 'n1',
    place: 0,
    address: '198.18.0.2',
    others: [],
    settings: { ...settings, ...flags },
    isBack: false,
  };
  const text = serf.command({ ...member, config }).files?.['serf.json'] ?? '';
  expect(JSON.parse(text)).toMatchObject({ log_level: 'warn', node_name: 'n1' });
});
