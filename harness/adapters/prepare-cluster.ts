/** Calls an adapter's `prepareCluster` for the clusters of a plan. What it returns is only ever kept in memory. */

import type { Plan } from '../../domain/model/plan.ts';
import { addedMembers } from '../../domain/model/plans/added-members.ts';
import { foreignNamesOf } from '../../domain/model/plans/foreign-members.ts';
import { regionByMember } from '../../domain/model/plans/network.ts';
import { newVersionPlan } from '../../domain/model/plans/upgrade.ts';
import type { AnySystem, NewCluster } from '../../domain/model/system.ts';
import type { SystemWith } from '../../domain/model/systems/system-capabilities.ts';
import type { Version } from '../../nemesis/contract/nemesis.ts';
import { addSecrets } from '../../util/mask.ts';
import { withTimeout } from '../clusters/common/timeout.ts';
import { Scratch } from '../host/scratch.ts';
import { adapterProblemOf, toUserError } from './adapter-errors.ts';

const TIMEOUT_MS = 120_000;
const TIMED_OUT = Symbol('timed out');

export interface Prepared {
  readonly own?: unknown;
  /** Of the new adapter of an upgrade. */
  readonly next?: unknown;
  /** By foreign member, each of which is a cluster of its own. */
  readonly foreign?: ReadonlyMap<string, unknown>;
}

type Preparing = SystemWith<'preparation'> & Pick<NewCluster, 'program'>;

const isRecord = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** A cluster keeps its keys and certificates through an upgrade, so the new adapter only adds fields. */
export function preparedFor({ own, next }: Prepared, version: Version | undefined): unknown {
  if (version !== 'new') return own;
  return isRecord(own) && isRecord(next) ? { ...next, ...own } : (own ?? next);
}

/** `next` is the new adapter of an upgrade. Rejects with a UserError. */
export async function prepareClusters(system: Preparing, plan: Plan, next?: AnySystem): Promise<Prepared> {
  const prepared = await prepareVersion(system, plan);
  return next ? { ...prepared, next: (await prepareVersion(next, newVersionPlan(plan, next))).own } : prepared;
}

async function prepareVersion(system: Preparing, plan: Plan): Promise<Prepared> {
  if (system.prepareCluster === undefined) return {};
  const { settings, config } = plan.channels.find(({ protocol }) => protocol === system.name) ?? {};
  const shared = { settings, config: config?.lines, program: system.program };
  const added = new Set(addedMembers(plan).map(({ name }) => name));
  const regions = regionByMember(plan);
  const members = plan.members.map(({ name, group }, place) => ({
    name,
    place,
    ...(group && { group }),
    ...(regions.has(name) && { region: regions.get(name) }),
    ...(added.has(name) && { isAdded: true as const }),
  }));
  const own = await prepare(system, { ...shared, members });
  const foreign = new Map<string, unknown>();
  for (const name of foreignNamesOf(plan))
    foreign.set(
      name,
      await prepare(system, {
        ...shared,
        members: [{ name, place: 0, ...(plan.groups && { group: plan.groups[0]?.name }) }],
        isForeign: true,
      }),
    );
  return { own, foreign };
}

async function prepare(system: Preparing, cluster: Omit<NewCluster, 'directory'>): Promise<unknown> {
  const scratch = new Scratch();
  const call = async () => system.prepareCluster?.({ ...cluster, directory: scratch.path });
  const result = await withTimeout(call(), TIMEOUT_MS, TIMED_OUT)
    .catch((error) => Promise.reject(toUserError(system.name, adapterProblemOf('prepareCluster()', error))))
    .finally(() => scratch.remove());
  const refusal = (what: string, hint: string, given?: string) =>
    toUserError(system.name, { what: `the adapter's prepareCluster() ${what}`, hint }, given);
  if (result === TIMED_OUT)
    throw refusal(`did not finish within ${TIMEOUT_MS / 1000} s`, 'do slow work before the run');
  const [path] = notJsonIn(result, 'prepared', []);
  if (path !== undefined)
    throw refusal('returns a value that is not JSON data', "convert it, as with toString('base64')", path);
  const json = JSON.stringify(result);
  if (json?.includes(scratch.path))
    throw refusal('returns a path in its directory, which is removed', "return the file's content");
  addSecrets({ prepared: json });
  // A copy, because an adapter may fill the same object for the next cluster.
  return json && JSON.parse(json);
}

/** Returns the paths of the values that would not reach the driver as they are. */
function notJsonIn(value: unknown, path: string, ancestors: readonly unknown[]): string[] {
  if (value === null || ['undefined', 'string', 'boolean'].includes(typeof value) || Number.isFinite(value)) return [];
  const isPlain = Array.isArray(value) || Object.getPrototypeOf(Object.getPrototypeOf(value) ?? value) === null;
  if (!isPlain || ancestors.includes(value)) return [path];
  return Object.entries(value as object).flatMap(([key, item]) =>
    notJsonIn(item, `${path}.${key}`, [...ancestors, value]),
  );
}
