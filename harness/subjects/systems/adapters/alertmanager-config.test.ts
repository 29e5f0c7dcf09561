import { expect, it } from 'vitest';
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
