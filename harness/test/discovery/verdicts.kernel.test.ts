/** Each way of building a cluster is valid when correct, and invalid with its seeded bug. */
import { readdirSync, rmSync } from 'node:fs';
import { describe, it } from 'vitest';
import { EXIT } from '../../../util/exit-codes.ts';
import { netnsSkipReason } from '../../clusters/netns/requirements.testkit.ts';
import { useNemesis } from '../adoption/adoption.testkit.ts';
import { expectViolated } from './discovery.testkit.ts';

const nemesis = useNemesis();
const run = (adapter: string, flags: string) => nemesis(`../discovery/${adapter}.mjs`, ...flags.split(' '));

describe.skipIf(await netnsSkipReason('root')).concurrent('a seeded bug', () => {
  for (const [bug, adapter, flags] of [
    ['no-merge', 'adapter', '--set mesh.discovery=merge --members 4 --partition'],
    ['no-reconnect', 'groups', '--workload membership,register,broadcast --partition n4'],
    ['stays-out', 'database', '--kill database'],
  ] as const) {
    it(`${bug} is invalid`, async () =>
      expectViolated((await run(adapter, `${flags} --set mesh.bug=${bug}`)).verdict(), 'convergence'));
    it(`${bug} leaves the correct service valid`, async () => expectViolated((await run(adapter, flags)).verdict()));
  }
});

describe.skipIf(await netnsSkipReason('root')).concurrent('a cluster that does not form', { tags: ['slow'] }, () => {
  it.for([
    ['--set mesh.bug=ipv6', /n. does not list n. as alive.*IPv6/],
    ['--set mesh.bug=loopback', /does not list n. as alive.*UDP port 7000 only at a loopback address/],
    ['--set mesh.bug=loopback-api', /listens on port 7100 only at a loopback address/],
  ] as const)('with %s says why, and keeps the logs', async ([flags, message], { expect }) => {
    const { code, output } = await run('adapter', `--members 2 ${flags}`);
    expect({ code, output }).toMatchObject({ code: EXIT.unavailable, output: expect.stringMatching(message) });
    const logs = /the logs are in (\S+)/.exec(output)?.[1] ?? '';
    expect(readdirSync(logs)).toEqual(['n1.log', 'n2.log']);
    rmSync(logs, { recursive: true });
  });
});
