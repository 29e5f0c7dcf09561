import { expect, it } from 'vitest';
import type { PlannedFault } from '../registry.ts';
import { FEATURE_HINTS, KERNEL_FEATURES, type KernelFeature } from './capabilities.ts';
import {
  capabilitiesFor,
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
const BACKENDS = {
  namespaces: { hasPlainDevices: true },
  'a system in namespaces': { hasPlainDevices: true, countsTrafficInHub: true },
  containers: {},
} as const;

it.each<[string, keyof typeof BACKENDS, KernelFeature, [PlannedFault, ...PlannedFault[]]]>([
  ['a long delay', 'namespaces', 'netem', [{ ...delay, delayMs: 60_000 }]],
  ['a small jitter with loss and duplicates', 'namespaces', 'netem', [jitter(100), bursts, duplicate]],
  ['a large jitter', 'namespaces', 'queue', [jitter(101)]],
  ['loss with a large jitter', 'namespaces', 'queue', [loss, jitter(101)]],
  ['loss with reordering', 'namespaces', 'queue', [loss, reorder]],
  ['loss with a partition', 'namespaces', 'netem', [loss, { ...partition, atMs: 0.5 }]],
  ['bursts during which a partition begins', 'namespaces', 'queue', [bursts, { ...partition, atMs: 0.5 }]],
  ['bursts during which a delay ends', 'namespaces', 'queue', [bursts, { ...delay, untilMs: 0.5 }]],
  ['a delay with a partition', 'namespaces', 'queue', [delay, partition]],
  ['a delay with a host failure', 'namespaces', 'queue', [delay, hostFailure]],
  ['a delay with a kill', 'namespaces', 'netem', [delay, kill]],
  ['a short delay', 'a system in namespaces', 'netem', [delay]],
  ['a long delay', 'a system in namespaces', 'queue', [{ ...delay, delayMs: 12_000 }]],
  ['loss', 'a system in namespaces', 'queue', [loss]],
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
  const probed = { ...capabilitiesWith('drop', 'netem'), hasPlainDevices: true };
  expect(unsupportedFaults([jitter(100)], probed)).toEqual([]);
  expect(unsupportedFaults([jitter(10_000)], probed)).toEqual([
    { type: 'delay', reason: expect.stringMatching(/jitter.*no queue here/), hint: FEATURE_HINTS.queue },
  ]);
});
