/** The options of Alertmanager that a search samples, and the flags and configuration that they stand for. */
import type { Member } from '../../../../domain/model/system.ts';

export const WEB_PORT = 9093;

/** None affects membership, or refuses what the actions do. */
const FLAGS = {
  'log.level': ['debug', 'error'],
  'log.format': ['json'],
  'web.timeout': ['1m'],
  'silences.max-silences': [100_000],
  'silences.max-silence-size-bytes': [2 ** 20],
  'cluster.settle-timeout': ['0s', '1s'],
  'dispatch.maintenance-interval': ['1s'],
  'enable-feature': ['classic-mode', 'utf8-strict-mode', 'receiver-name-in-metrics'],
};

export const alertmanagerOptions = {
  ...FLAGS,
  advertise: [true],
  notifications: [true],
  groupBy: ['...'],
  repeatInterval: ['2s'],
  sendResolved: [false],
};

/** No flag may be repeated, so those of the user's configuration take precedence. */
export function optionFlags({ options, config = [] }: Member, clusterAddress: string): string[] {
  if (options === undefined) return [];
  const flags = Object.keys(FLAGS).filter((name) => name in options);
  return [
    ...flags.map((name) => `--${name}=${options[name]}`),
    // Actions read concurrently.
    '--web.get-concurrency=1000',
    ...(options.advertise === true ? [`--cluster.advertise-address=${clusterAddress}`] : []),
    ...(options.notifications === true ? ['--cluster.peer-timeout=1s'] : []),
  ].filter((flag) => !config.some((line) => line.split('=')[0] === flag.split('=')[0]));
}

/**
 * Returns alertmanager.yml. The network has only the members, so the webhook is a route of the member itself that
 * accepts any POST.
 */
export function routingConfig({ options = {}, address }: Member): string {
  if (options.notifications !== true) return 'route: { receiver: none }\nreceivers: [{ name: none }]\n';
  const { groupBy = 'alertname', repeatInterval = '8s', sendResolved = true } = options;
  const webhook = { url: `http://${address}:${WEB_PORT}/debug/pprof/cmdline`, send_resolved: sendResolved };
  return JSON.stringify({
    route: {
      receiver: 'webhook',
      group_by: [groupBy],
      group_wait: '500ms',
      group_interval: '2s',
      repeat_interval: repeatInterval,
    },
    receivers: [{ name: 'webhook', webhook_configs: [webhook] }],
    inhibit_rules: [
      { source_matchers: ['severity="critical"'], target_matchers: ['severity="warning"'], equal: ['alertname'] },
    ],
  });
}
