import { expect, it } from 'vitest';
import { configCaveats } from '../../../../domain/model/systems/omitted-keys.ts';
import { checkSettingValues, parseSetting, settingAccepts } from '../../../../harness/plan/check-settings.ts';
import { settingsOf } from '../../../../impl/protocol.ts';
import { serf } from './serf.ts';
import { readSerfConfig } from './serf-config.ts';
import { readBackSerf } from './serf-read-back.ts';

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

const DEFAULTS = settingsOf(serf.settings, 'default');

function configure(file: object, start: { place?: number; isBack?: boolean } = {}) {
  const taken = readSerfConfig(JSON.stringify(file), { read: (path) => (path === 'tags' ? '{"dc": "a"}' : undefined) });
  const member = { name: 'n2', place: 1, address: '127.0.0.2', others: [{ name: 'n1', address: '127.0.0.1' }] };
  const settings = { ...DEFAULTS, ...taken.settings };
  const { files = {} } = serf.command({ ...member, settings, config: taken.lines, isBack: false, ...start });
  return {
    taken,
    files,
    agent: JSON.parse(files['serf.json'] ?? ''),
    caveats: configCaveats({ config: { file: 'f', ...taken } }),
  };
}

it.each([
  [{ keyring_file: '/hunter2' }, { encrypt_key: expect.any(String) }],
  [{ rpc_auth: 'hunter2' }, { rpc_auth: 'hearsay' }],
  [{ retry_max_attempts: 3 }, { retry_max_attempts: 3, retry_join: ['127.0.0.1'] }],
  [{ start_join: ['hunter2'] }, { start_join: ['127.0.0.1'] }],
  [{ tags: { api_key: 'hunter2' } }, { tags: { api_key: expect.stringMatching(/^.{7}$/) } }],
  [{ event_handlers: [], discover: '', reconnect_interval: '0s' }, { reconnect_interval: '30000ms' }],
])('applies %j without a caveat', (file, expected) => {
  const result = configure(file);
  expect(result).toMatchObject({ agent: expected, caveats: [] });
  expect(JSON.stringify(result)).not.toContain('hunter2');
  expect(readSerfConfig(result.taken.lines.join('\n')).lines).toEqual(result.taken.lines);
});

it.each(['event_handlers', 'discover', 'tags_file'])('has a caveat for %s', (key) => {
  expect(configure({ [key]: 'x' }).caveats).toEqual([expect.stringContaining(key)]);
});

it('lets the first member found the cluster despite start_join', () => {
  expect(configure({ start_join: ['a'] }, { place: 0 }).agent.start_join).toContain('127.0.0.2');
});

it('writes the tags file at the first start only', () => {
  const { agent, files } = configure({ tags_file: 'tags' });
  expect([agent.tags, files[agent.tags_file]]).toEqual([undefined, '{"dc":"a"}']);
  expect(Object.keys(configure({ tags_file: 'tags' }, { isBack: true }).files)).toEqual(['serf.json']);
});

it('reads back what an agent did not apply, without secrets', async () => {
  const call = async () => ({ serf: { encrypted: 'false' }, tags: { dc: 'a' }, Members: [] });
  expect(
    await readBackSerf({ call }, { encrypt_key: 'hunter2', role: 'web', tags: { dc: 'a' }, profile: 'lan' }),
  ).toEqual({
    encrypt_key: { configured: 'true', effective: 'false' },
    profile: { configured: 'lan', effective: undefined },
    'tags.dc': { configured: 'a', effective: 'a' },
    'tags.role': { configured: 'web', effective: '' },
  });
});

it('takes a retry interval that Serf raises from users and plans, but not in searches', () => {
  const { retryIntervalMs } = serf.settings;
  expect(parseSetting(retryIntervalMs, '100', '--set')).toBe(100);
  expect(() => checkSettingValues(serf.settings, { ...DEFAULTS, retryIntervalMs: 100 }, 'plan')).not.toThrow();
  expect(settingAccepts(retryIntervalMs, 100)).toBe(false);
});
