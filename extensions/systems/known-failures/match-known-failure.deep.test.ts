import { expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { uncheckedName } from '../../../domain/model/properties/catalogue.ts';
import { callCli } from '../../../harness/cli/call-cli.testkit.ts';
import { knownFailuresOf, similarKnownFailure } from './match-known-failure.ts';

const SYSTEMS = ['alertmanager', 'redis', 'serf'];
const known = new Map(await Promise.all(SYSTEMS.map(async (name) => [name, await knownFailuresOf(name)] as const)));

it.each([
  ['serf --rollout', 'no-crash', 'serf-rollout-shuts-agents-down'],
  ['serf --replace n1', 'no-crash', 'serf-rollout-shuts-agents-down'],
  ['serf --rollout same-address', 'no-crash', undefined],
  ['serf --replace n1 --discovery founder', 'readiness', 'serf-first-member-alone'],
  ['serf --replace n1 --discovery late', 'readiness', undefined],
  ['redis --replace all', 'convergence', 'redis-alone-at-new-addresses'],
  ['redis --rollout 2,reuse-addresses', 'final-availability', 'redis-swapped-addresses'],
  ['redis --rollout 2', 'final-availability', undefined],
  ['redis --rollout --restart-without-state', 'ghosts', 'redis-rollout-leaves-ghosts'],
  ['redis --foreign-member n1,remove', 'final-availability', 'redis-address-reused-by-other-cluster'],
  ['redis --scale -1', 'final-availability', undefined],
  ['alertmanager --kill n1 --set alertmanager.tls=true', 'detection', 'alertmanager-tls-crash-undetected'],
  ['alertmanager --kill n1', 'detection', undefined],
  ['alertmanager --foreign-member', 'cluster-isolation', 'alertmanager-clusters-merge'],
  ['alertmanager --rollout --discovery empty', 'lost-writes', undefined],
  [
    'alertmanager --rollout --discovery empty --restart-without-state',
    'lost-writes',
    'alertmanager-rollout-loses-silences',
  ],
])('matches --system %s, which violated %s, with %s', async (command, property, name) => {
  const [system = '', ...flags] = command.split(' ');
  const { stdout } = await callCli('nemesis', '--system', system, ...flags, '--seed', '1', '--plan-only');
  const plan = JSON.parse(stdout) as Plan;
  expect(similarKnownFailure({ property: uncheckedName(property), plan }, known.get(system) ?? [])?.name).toBe(name);
});
