import { expect, it } from 'vitest';
import type { AnySystem } from '../../model/system.ts';
import { pekko } from '../../subjects/systems/adapters/pekko.ts';
import { serf } from '../../subjects/systems/adapters/serf.ts';
import type { BackendContext } from '../common/backend.ts';
import { testKubectl } from './fake-kubectl.testkit.ts';
import { kubernetesSystemBackend } from './systems-backend.ts';

const window = { id: 'f', atMs: 0, untilMs: 1000, targets: ['n1'] };

/** Each case is refused before kubectl is called. */
it.each([
  ['clock faults', { type: 'clock-skew', ...window, skewMs: 1000 }, {}, serf, '--clock-skew'],
  ['new addresses', { type: 'replace', ...window, restart: 'with-state' }, {}, serf, '--replace'],
  ['a rollout to new addresses', { type: 'restart', ...window, newAddress: true }, {}, serf, 'same-address'],
  ['new addresses after a restart', undefined, { newAddressAtReturn: true }, serf, 'newAddressAtReturn'],
  ['an image that starts the system itself', undefined, {}, { ...pekko, ...pekko.inImage }, 'with --binary'],
])('refuses %s', async (_, fault, settings, system: AnySystem, message) => {
  const plan = {
    members: [{ name: 'n1' }, { name: 'n2' }],
    channels: [{ name: system.name, protocol: system.name, settings: { profile: 'lan', ...settings } }],
    faults: fault === undefined ? [] : [fault],
  };
  const open = kubernetesSystemBackend(testKubectl(), { image: 'any', hearsayImage: 'ours' })(
    { plan } as unknown as BackendContext,
    system,
  );
  await expect(open).rejects.toThrow(message);
});
