import { expect, it } from 'vitest';
import { kernelNetworkOf } from '../../harness/clusters/common/kernel-network.ts';
import { copyNameOf } from '../copies.ts';
import type { PlannedFault } from '../registry.ts';
import { LinkQdiscs } from './link-qdiscs.ts';
import { shapedLinks } from './shaped-links.ts';
import { localShell } from './shell.ts';

const names = Array.from({ length: 200 }, (_, index) => `n${index + 1}`);
const [east, west] = [names.slice(0, 100), names.slice(100)];
const network = {
  latencyMs: 0,
  jitterMs: 0,
  links: [
    { from: east, to: west, latencyMs: 40, jitterMs: 0 },
    { from: west, to: east, latencyMs: 40, jitterMs: 0 },
  ],
  uplinks: [{ members: ['n1'], bitsPerSecond: 1e6 }],
};
const window = { id: 'f', atMs: 0, untilMs: 1 };

it('gives a twin the delays and the rate of its original, and leaves protocols to apply their own', () => {
  const twin = { type: 'twin', ...window, targets: ['n1'], peers: ['n200'], channel: 'system' } as const;
  const name = copyNameOf(twin, 'n1');
  const applied = kernelNetworkOf({ network, faults: [twin] }, true);
  expect([applied?.delayMs(name, 'n200'), applied?.delayMs('n200', name), applied?.delayMs(name, 'n2')]).toEqual([
    40, 40, 0,
  ]);
  expect(applied?.uplinks.get(name)).toBe(1e6);
  expect(kernelNetworkOf({ network, faults: [] }, false)).toBeUndefined();
});

it('needs commands in proportion to the members for a loss between regions, and none if nothing changes', async () => {
  const batches: string[] = [];
  const run = async (_: unknown, batch: string) => batches.push(batch).toString();
  const qdiscs = new LinkQdiscs({ ...localShell(), run }, ['device']);
  const loss: PlannedFault = { type: 'loss', ...window, links: 'all', probability: 0.1 };
  const addresses = new Map(names.map((name, index) => [name, [`198.18.1.${index + 1}`]]));
  const links = shapedLinks(addresses, undefined, [loss], kernelNetworkOf({ network, faults: [] }, true));
  await qdiscs.apply(links);
  await qdiscs.apply(links);
  expect(batches).toHaveLength(1);
  expect(batches.join().split('\n').length).toBeLessThan(4 * names.length);
});
