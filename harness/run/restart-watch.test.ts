import { expect, it } from 'vitest';
import { TestHistory } from '../../domain/facts/history.testkit.ts';
import type { CheckedChannel } from '../../domain/model/claims/channel-claims.ts';
import { MS } from './fakes.testkit.ts';
import { RestartWatch } from './restart-watch.ts';

it.each<[Partial<CheckedChannel>, string, number]>([
  [{ isProgram: true }, 'local', 12_000],
  [{ isProgram: true, restartMs: 500 }, 'sim', 500],
  [{ isSystem: true }, 'sim', 12_000],
  [{ isSystem: true }, 'local', 0],
  [{}, 'sim', 0],
])('a restarted or added process of %j on %s is watched for %i ms', (subject, cluster, watchMs) => {
  const faults = [{ id: 'a', type: 'add', atMs: 1, untilMs: 2, targets: ['n3'] }] as const;
  const context = new TestHistory({ channels: [{ name: 'c', role: 'map' }], faults }).context();
  const channels = context.channels.map((channel) => ({ ...channel, ...subject }) as CheckedChannel);
  const watch = new RestartWatch({ ...context, cluster, channels });
  for (const member of ['n1', 'n2', 'n2', 'n3']) watch.onBoot(member, MS);
  const pendingAt = (ms: number) => ['n1', 'n2', 'n3'].filter((member) => watch.isPending(ms * MS, [member]));
  expect([pendingAt(watchMs), pendingAt(watchMs + 1)]).toEqual([watchMs === 0 ? [] : ['n2', 'n3'], []]);
});
