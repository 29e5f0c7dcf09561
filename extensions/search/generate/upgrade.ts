/**
 * Turns the rollout of some trials into an upgrade: the new version has another value for one timer of the membership
 * protocol.
 */

import { declarationOf, hasNewVersion } from '../../../domain/model/claims/declarations.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { PlanCatalog } from '../../../harness/plan/check-plan.ts';
import { settingAccepts } from '../../../harness/plan/check-settings.ts';
import { makePlan, withDeadline } from '../../../harness/plan/make-plan.ts';
import type { PlanRequest } from '../../../harness/plan/plan-request.ts';
import type { Setting } from '../../../impl/protocol.ts';
import { split } from '../../../util/rng.ts';

const UPGRADE_P = 0.4;
const FACTORS = [0.5, 2] as const;

export function planWithUpgrade(request: PlanRequest, catalog: PlanCatalog): Plan {
  const random = split(request.seed, 'upgrade');
  const plain = makePlan(request, catalog);
  const index = plain.channels.findIndex((channel) => declarationOf(channel, catalog.protocols)?.role === 'membership');
  const channel = plain.channels[index];
  const protocol = channel && declarationOf(channel, catalog.protocols);
  if (channel === undefined || protocol === undefined || random.next() >= UPGRADE_P) return plain;
  const changes = Object.entries<Setting<unknown>>(protocol.settings).flatMap(([key, setting]) =>
    FACTORS.map((factor) => ({ [key]: Math.round(Number(channel.settings[key]) * factor) })).filter(
      (change) =>
        setting.unit === 'ms' &&
        setting.variedIn !== 'none' &&
        change[key] !== channel.settings[key] &&
        settingAccepts(setting, change[key]) &&
        protocol.checkSettings?.({ ...channel.settings, ...change }, request.nodes) === undefined,
    ),
  );
  const [settings] = random.sample(changes, 1);
  if (settings === undefined) return plain;
  const plan = makePlan({ ...request, isUpgrade: true }, catalog);
  return withDeadline(
    { ...plan, channels: plan.channels.with(index, { ...channel, upgrade: { settings } }) },
    catalog.protocols,
  );
}

/** Plans a request whose rollout moves to the build of `--upgrade-to`. */
export function planWithNewBuild(request: PlanRequest, catalog: PlanCatalog): Plan {
  const plan = makePlan({ ...request, isUpgrade: true }, catalog);
  const channels = plan.channels.map((channel) =>
    hasNewVersion(declarationOf(channel, catalog.protocols))
      ? { ...channel, upgrade: { settings: {}, needsBuild: true as const } }
      : channel,
  );
  return { ...plan, channels };
}
