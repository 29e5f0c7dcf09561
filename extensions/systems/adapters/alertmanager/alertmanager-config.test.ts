import { expect, it, onTestFinished, vi } from 'vitest';
import { configCaveats } from '../../../../domain/model/systems/omitted-keys.ts';
import { faultFreeConditions } from '../../../../impl/protocol.testkit.ts';
import { settingsOf } from '../../../../impl/protocol.ts';
import { effect, isolate, ScriptedRun } from '../shared/scripted-run.testkit.ts';
import { alertmanager } from './alertmanager.ts';
import { argumentOf, readAlertmanagerFlags } from './alertmanager-config.ts';

it('extracts settings and pass-through flags, excluding addresses and secrets', () => {
  const passed = ['--enable-feature=a,b', '--y="eu west"', '--z'];
  const flags = [
    '--cluster.peer=a',
    '--cluster.probe-interval=1m30s',
    '--cluster.gossip-interval="0.5s"',
    '--smtp.auth-password=hunter2',
  ];
  const { settings, lines, left } = readAlertmanagerFlags([...flags, ...passed].join('\n'));
  expect(settings).toEqual({ probeIntervalMs: 90_000, gossipIntervalMs: 500 });
  expect(Object.keys(left)).toEqual(['cluster.peer', 'smtp.auth-password']);
  expect(lines).toEqual(passed);
  expect(lines.map(argumentOf)).toEqual(['--enable-feature=a,b', '--y=eu west', '--z']);
});

const DEFAULTS = settingsOf(alertmanager.settings, 'default');
const TLS = '--cluster.tls-config=/etc/tls.yml';
const MUTUAL = `tls_server_config: { key: hunter2, client_auth_type: RequireAndVerifyClientCert, min_version: TLS13 }
tls_client_config: { cert_file: a.pem, server_name: am }`;

/** `file` is the content of any file that a flag refers to. */
function configure(flags: string, file?: string) {
  const taken = readAlertmanagerFlags(flags, { read: () => file });
  const settings = { ...DEFAULTS, ...taken.settings };
  const member = {
    name: 'n1',
    place: 0,
    address: '127.0.0.2',
    others: [],
    isBack: false,
    settings,
    config: taken.lines,
  };
  return {
    taken,
    member,
    caveats: configCaveats({ config: { file: 'flags', ...taken } }),
    ...alertmanager.command(member),
  };
}

it.each([
  [MUTUAL, 'RequireAndVerifyClientCert', false],
  ['tls_server_config: { key: hunter2 }\ntls_client_config: { insecure_skip_verify: true }', undefined, true],
])('gossips over TLS, and verifies whom the file says (%#)', (file, clientAuth, skipsServer) => {
  const result = configure(TLS, file);
  const { tls_server_config: server, tls_client_config: client } = JSON.parse(result.files?.['gossip-tls.yml'] ?? '');
  expect(result.args).toContain('--cluster.tls-config=gossip-tls.yml');
  expect([server.client_auth_type, client.insecure_skip_verify, result.caveats]).toEqual([clientAuth, skipsServer, []]);
  expect(JSON.stringify(result)).not.toContain('hunter2');
});

it.each([
  ['TLS options', TLS, undefined],
  ['max_version', TLS, 'tls_server_config: { max_version: TLS12 }'],
  ['web.config.file', '--web.config.file=w', 'basic_auth_users: { a: b }'],
  ['cluster.peer', '--cluster.peer=a\n'.repeat(8), undefined],
])('has a caveat for %s', (key, flags, file) => {
  expect(configure(flags, file).caveats).toEqual([expect.stringContaining(key)]);
});

it('refuses a broken TLS file without quoting it', () => {
  expect(() => configure(TLS, 'key: [hunter2')).toThrow(/^the file of --cluster.tls-config is not valid YAML$/);
});

it('names peers after members, and has no caveat for flags that turn nothing on', () => {
  const flags = '--cluster.peer-name=$(POD_NAME)\n--web.config.file=w\n--cluster.tls-config=\n--data.retention=2d';
  const { taken, args, caveats } = configure(flags, '');
  expect([taken.settings, caveats]).toEqual([{ stableNames: true, retentionMs: 48 * 3_600_000 }, []]);
  expect(args).toContain('--cluster.peer-name=n1');
});

it('reads back a transport and a name that differ', async () => {
  vi.stubGlobal('fetch', async () => Response.json({ cluster: { name: 'other' } }));
  onTestFinished(() => void vi.unstubAllGlobals());
  expect(await alertmanager.readBackConfig?.(configure(`${TLS}\n--cluster.peer-name=a`).member)).toMatchObject({
    'cluster.tls-config': { configured: 'on', effective: 'off' },
    'cluster.peer-name': { configured: 'n1', effective: 'other' },
  });
});

it.each([
  ['tls', { effects: [effect({ lossRate: 1, atMs: 0, untilMs: 30_000 })], longestLinkFaultMs: 30_000 }],
  ['stableNames', { absences: [{ places: [0], atMs: 0, untilMs: 9, restarts: true, moves: true as const }] }],
])('%s lengthens the convergence bound only under the faults that it concerns', (key, faults) => {
  const boundOf = (isOn: boolean, planned: object): number =>
    alertmanager.bounds({ ...DEFAULTS, [key]: isOn }, faultFreeConditions(3, planned)).convergenceMs ?? 0;
  expect(boundOf(true, faults)).toBeGreaterThan(boundOf(false, faults) + 30_000);
  expect(boundOf(true, {})).toBe(boundOf(false, {}));
});

it.each([
  [true, 110_000, 1],
  [true, 200_000, 0],
  [false, 110_000, 0],
])('with tls=%s, a false positive at %i ms has %i exemptions after a partition of a minute', (tls, atMs, count) => {
  const run = new ScriptedRun(alertmanager, [isolate('n3', 1000, 61_000)], { n: 3, set: { tls } });
  run.marks('n1', 'n3', 'dead', atMs);
  expect(run.exemptions('accuracy')).toHaveLength(count);
});

it.each([
  ['alertmanager, version 0.25.0 (branch: debian/sid)', {}, 'needs version 0.30'],
  ['alertmanager, version 0.30.0', { stableNames: true }, 'set by hearsay'],
])('names peers only if %s can', (version, settings, reason) => {
  const taken = readAlertmanagerFlags('--cluster.peer-name=main-0', undefined, version);
  expect([taken.settings, taken.left]).toEqual([settings, { 'cluster.peer-name': reason }]);
});
