import { expect, it } from 'vitest';
import type { BackendContext, SystemPackage } from '../../../harness/clusters/common/backend.ts';
import type { Kubectl } from './kubectl.ts';
import { kubernetesSystemBackend } from './systems-backend.ts';

it('refuses logFiles before it uses the cluster', async () => {
  const plan = { members: [{ name: 'n1' }], channels: [] };
  const system = { name: 'app', command: () => ({ args: [], logFiles: ['server.log'] }) };
  const open = kubernetesSystemBackend({} as Kubectl, { image: 'app', hearsayImage: 'hearsay' });
  await expect(open({ plan } as unknown as BackendContext, system as unknown as SystemPackage)).rejects.toMatchObject({
    exitCode: 64,
    message: expect.stringMatching(/logFiles.*server\.log/),
  });
});
