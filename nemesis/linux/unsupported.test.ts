import { expect, it } from 'vitest';
import { kernelNetworkOf } from '../../harness/clusters/common/kernel-network.ts';
import type { PlannedFault } from '../registry.ts';
import { FEATURE_HINTS, KERNEL_FEATURES, type KernelFeature } from './capabilities.ts';
import {
  capabilitiesFor,
  checkNetwork,
  featuresUsed,
  isPacketFault,
  kernelFeatureFor,
  unsupportedFaults,
  unsupportedFaultsError,
} from './unsupported.ts';

const window = { id: 'f', atMs: 0, untilMs: 1 } as const;
const partition: PlannedFault = { type: 'partition', ...window, shape: 'one', cuts: [{ from: ['n1'], to: ['n2'] }] };
const delay: PlannedFault = { type: 'delay', ...window, links: 'all', delayMs: 5, jitterMs: 0 };
const duplicate: PlannedFault = { type: 'duplicate', ...window, links: 'all', probability: 0.1 };
const reorder: PlannedFault = { type: 'reorder', ...window, links: 'all', probability: 0.1, holdMs: 5 };
const pause: PlannedFault = { type: 'pause', ...window, targets: ['n1'] };
const capabilitiesWith = (...parts: KernelFeature[]) => {
  const missing = KERNEL_FEATURES.filter((part) => !parts.includes(part));
  return { features: new Set(parts), reasons: new Map(missing.map((part) => [part, `no ${part} here`])) };
};

it("uses a fault's preferred kernel feature, and falls back to NFQUEUE", () => {
  const all = capabilitiesWith(...KERNEL_FEATURES);
  expect([partition, duplicate, delay, reorder].map((fault) => kernelFeatureFor(fault, all))).toEqual([
    'drop',
    'copy',
    'netem',
    'queue',
  ]);
  for (const fault of [partition, duplicate, delay, reorder])
    expect(kernelFeatureFor(fault, capabilitiesWith('queue'))).toBe('queue');
  expect(isPacketFault(pause)).toBe(false);
});

it('names the faults that no kernel feature supports, and what to install', () => {
  expect(unsupportedFaults([partition, pause], capabilitiesWith())).toMatchObject([{ type: 'partition' }]);
  const missing = unsupportedFaults([partition, delay, reorder, pause], capabilitiesWith('drop'));
  expect(missing.map(({ type }) => type)).toEqual(['delay', 'reorder']);
  const { message, exitCode } = unsupportedFaultsError(missing);
  expect(message).toMatch(/delay, reorder.*no netem here.*no queue here/);
  expect(message).toMatchInlineSnapshot(
    `"this machine cannot inject the planned faults: delay, reorder (netem: no netem here; queue: no queue here; queue: no queue here); install iproute2, on a kernel with the modules sch_netem, sch_htb and cls_u32 (linux-image-amd64 has them); or install iptables, nftables and perl, on a kernel with the modules nfnetlink_queue and xt_NFQUEUE; install iptables, nftables and perl, on a kernel with the modules nfnetlink_queue and xt_NFQUEUE"`,
  );
  expect(exitCode).toBe(69);
});

const loss: PlannedFault = { type: 'loss', ...window, links: 'all', probability: 0.1 };
const bursts: PlannedFault = { ...loss, burst: 5 };
const kill: PlannedFault = { type: 'kill', ...window, targets: ['n1'], restart: 'with-state' };
const hostFailure: PlannedFault = { ...kill, type: 'host-failure' };
const jitter = (jitterMs: number): PlannedFault => ({ ...delay, delayMs: jitterMs, jitterMs });
const cap = (mbit: number): PlannedFault => {
  return { type: 'bandwidth', ...window, links: 'all', bitsPerSecond: mbit * 1e6, queueMs: 200 };
};
const BACKENDS = {
  namespaces: { hub: { hosts: 5 } },
  '200 namespaces': { hub: { hosts: 200 } },
  containers: { ownsDevices: true },
  'attached containers': {},
} as const;

it.each<[string, keyof typeof BACKENDS, KernelFeature, [PlannedFault, ...PlannedFault[]]]>([
  ['a long delay', 'namespaces', 'netem', [{ ...delay, delayMs: 60_000 }]],
  ['a small jitter with loss and duplicates', 'namespaces', 'netem', [jitter(100), bursts, duplicate]],
  ['a large jitter', 'namespaces', 'queue', [jitter(101)]],
  ['loss with a large jitter', 'namespaces', 'queue', [loss, jitter(101)]],
  ['loss with reordering', 'namespaces', 'queue', [loss, reorder]],
  ['loss with a partition', 'namespaces', 'netem', [loss, { ...partition, atMs: 0.5 }]],
  ['bursts during which a partition begins', 'namespaces', 'netem', [bursts, { ...partition, atMs: 0.5 }]],
  ['bursts during which a delay ends', 'namespaces', 'queue', [bursts, { ...delay, untilMs: 0.5 }]],
  ['a delay with a partition', 'namespaces', 'netem', [delay, partition]],
  ['a delay with a host failure', 'namespaces', 'netem', [delay, hostFailure]],
  ['a delay with a kill', 'namespaces', 'netem', [delay, kill]],
  ['a fast cap with a partition and a kill', 'namespaces', 'htb', [cap(10), partition, kill]],
  ['a slow cap', 'namespaces', 'queue', [cap(1)]],
  ['a cap during a delay', 'namespaces', 'queue', [cap(10), delay]],
  ['a cap before a delay', 'namespaces', 'htb', [cap(10), { ...delay, atMs: 1, untilMs: 2 }]],
  ['two caps at once', 'namespaces', 'queue', [cap(10), cap(20)]],
  ['loss', '200 namespaces', 'netem', [loss]],
  ['a cap', '200 namespaces', 'queue', [cap(10)]],
  ['bursts', '200 namespaces', 'queue', [bursts]],
  ['a fast cap', 'containers', 'htb', [cap(100)]],
  ['a fast cap with a kill', 'containers', 'queue', [cap(100), kill]],
  ['a fast cap', 'attached containers', 'queue', [cap(100)]],
  ['a delay with a partition', 'containers', 'queue', [delay, partition]],
  ['a delay with a host failure', 'containers', 'queue', [delay, hostFailure]],
  ['a delay with a pause', 'containers', 'netem', [delay, pause]],
  ['a delay with a kill', 'containers', 'queue', [delay, kill]],
  ['a small jitter', 'containers', 'queue', [jitter(1)]],
  ['loss', 'containers', 'queue', [loss]],
])('injects %s for %s with %s', (_, backend, feature, faults) => {
  const probed = { ...capabilitiesWith(...KERNEL_FEATURES), ...BACKENDS[backend] };
  expect(kernelFeatureFor(faults[0], capabilitiesFor(faults, probed))).toBe(feature);
  expect(unsupportedFaults(faults, probed)).toEqual([]);
});

it('refuses what netem would inject differently if there is no NFQUEUE, and does not ask to install netem', () => {
  const probed = { ...capabilitiesWith('drop', 'netem'), ...BACKENDS.namespaces };
  expect(unsupportedFaults([jitter(100)], probed)).toEqual([]);
  expect(unsupportedFaults([jitter(10_000)], probed)).toEqual([
    { type: 'delay', reason: expect.stringMatching(/jitter.*no queue here/), hint: FEATURE_HINTS.queue },
  ]);
});

const members = ['n1', 'n2'];
const networkWith = (more: object) =>
  kernelNetworkOf({ faults: [], network: { latencyMs: 0, jitterMs: 0, ...more } }, true);
const distant = networkWith({ links: [{ from: members, to: members, latencyMs: 10, jitterMs: 0 }] });
const capped = networkWith({ uplinks: [{ members, bitsPerSecond: 1e6 }] });

it.each<[keyof typeof BACKENDS, KernelFeature, PlannedFault[]]>([
  ['namespaces', 'netem', [loss, delay]],
  ['namespaces', 'queue', [loss, reorder]],
  ['namespaces', 'queue', [cap(100)]],
  ['containers', 'queue', [delay]],
])("applies the network's delays and the faults of %s with %s alone", (backend, feature, faults) => {
  const probed = { ...capabilitiesWith(...KERNEL_FEATURES), ...BACKENDS[backend] };
  expect([...featuresUsed(faults, capabilitiesFor(faults, probed, distant), distant)]).toEqual([feature]);
});

it('refuses a network that the kernel cannot apply, and says what to install', () => {
  const hubWith = (...features: KernelFeature[]) => ({ ...capabilitiesWith(...features), ...BACKENDS.namespaces });
  expect(() => checkNetwork([], hubWith('queue'), capped)).toThrow(/--uplink.*sch_htb/);
  expect(() => checkNetwork([], hubWith('htb'), distant)).toThrow(/--rtt.*sch_netem.*nfnetlink_queue/);
  expect(() => checkNetwork([], capabilitiesWith('netem'), distant)).toThrow(FEATURE_HINTS.queue);
  expect(() => checkNetwork([], hubWith('netem'), distant)).not.toThrow();
  expect(() => checkNetwork([reorder], hubWith('htb', 'queue'), capped)).not.toThrow();
});
