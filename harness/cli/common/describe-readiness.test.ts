import { expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { redis, systems } from '../../app/subjects/builtin-systems.testkit.ts';
import type { AttachedCluster } from '../../app/subjects/subject.ts';
import { callCli } from '../call-cli.testkit.ts';
import { describeReadiness } from './describe-readiness.ts';

const planOf = async (...flags: string[]): Promise<Plan> =>
  JSON.parse((await callCli('nemesis', '--system', 'redis', '--plan-only', ...flags)).stdout);

it('names the readiness that a rollout assumes, for every system', async () => {
  const plan = await planOf('--rollout');
  expect(
    [...systems.values()].map((only) => `${only.name}: ${describeReadiness(plan, { only })}`),
  ).toMatchInlineSnapshot(`
    [
      "serf: assumed readiness: a member is ready when it lists a peer as alive",
      "consul: assumed readiness: a member is ready when it knows a leader",
      "redis: assumed readiness: a member is ready when all slots are served and, if it is a replica, it has synced",
      "alertmanager: assumed readiness: a member is ready when its web server responds",
      "tarantool: assumed readiness: a member is ready when it lists a peer as alive",
      "pekko: assumed readiness: a member is ready when its status is Up or WeaklyUp",
      "cassandra: assumed readiness: a member is ready when it lists a peer as alive",
    ]
  `);
  expect(describeReadiness(plan, { only: redis, attached: {} as AttachedCluster })).toContain('health check');
});

it.each([
  ['--rollout', 'ungated'],
  ['--kill', 'n1'],
])('says nothing for %s %s, which does not wait', async (...flags) => {
  expect(describeReadiness(await planOf(...flags), { only: redis })).toBeUndefined();
});
