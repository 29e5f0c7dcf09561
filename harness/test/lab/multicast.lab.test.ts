/** Multicast on a distribution's kernel, where netem and nftables take over the faults of unicast. */
// @module-tag slow
import { it } from 'vitest';
import { expectDelays, expectIsolatedClusters, ON_WATCHED_HOST, observeMesh } from '../discovery/multicast.testkit.ts';
import { asOrdinaryAccount, inSession } from './hosts.testkit.ts';

const MULTICAST = '--members 4 --set mesh.discovery=multicast --set mesh.timeoutMs=2000';

it('two clusters at once equal their captures, and reach neither each other nor the host', async () => {
  const flags = `${MULTICAST} --time 30s --set mesh.beats=3 --partition --loss 0.1`;
  console.log((await expectIsolatedClusters(flags, [...inSession(), ...ON_WATCHED_HOST])).join('\n'));
});

it('delays each copy without root', async () => {
  const run = await observeMesh(`${MULTICAST} --time 10s --delay 200ms`, asOrdinaryAccount());
  expectDelays(run, run.fault('delay').during, () => 200);
});
