import { expect, it } from 'vitest';
import type { Cluster } from '../../domain/model/cluster.ts';
import type { Discovery } from '../../domain/model/plans/seeds.ts';
import { DiscoveryPublisher } from './discovery-publisher.ts';

it('publishes only changes, lists gone members only for a stale lookup, and keeps a founder permanently', () => {
  const window = { type: 'discovery', atMs: 0, untilMs: 1, targets: ['n1'] } as const;
  const stale = { ...window, id: 's', mode: 'stale' } as const;
  const founder = { ...window, id: 'f', mode: 'founder' } as const;
  const published: Discovery[] = [];
  const cluster: Partial<Cluster> = { setDiscovery: (discovery) => void published.push(discovery) };
  const absent = new Set<string>();
  const publisher = new DiscoveryPublisher({ absent, gone: () => ['n2'] });
  const publish = (): void => publisher.publish(cluster as Cluster);
  publish();
  publisher.changeFaults([], [stale, founder]);
  publish();
  publish();
  absent.add('n3');
  publisher.changeFaults([stale, founder], []);
  publish();
  expect(published).toEqual([
    { faults: [stale, founder], absent: [], gone: ['n2'] },
    { faults: [founder], absent: ['n3'], gone: [] },
  ]);
});
