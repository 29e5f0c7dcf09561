/** Rejoins members that a run replaced, after that run was killed or lost its connection. Needs no hearsay pod. */

import { setTimeout as delay } from 'node:timers/promises';
import type { Member } from '../../../domain/model/system.ts';
import { toAdapterMember } from '../../../harness/adapters/adapter-member.ts';
import { onReport } from '../../../harness/adapters/driver/driver-lines.ts';
import type { RejoinCommand, RejoinResponse } from '../../../harness/adapters/driver/rejoin.ts';
import { readCredentials } from '../../../harness/app/options/credentials.ts';
import { loadSystem } from '../../../harness/app/systems/load-system.ts';
import { UnavailableError } from '../../../util/errors.ts';
import { type AttachedMember, type Findable, findMembers } from '../attached/find-members.ts';
import type { Container, Platform } from '../attached/platform.ts';
import type { KubernetesTarget } from '../kubernetes/kubectl.ts';
import { resolveAttachTarget } from './attach-target.ts';

export interface RejoinRequest {
  /** The `--system` argument; `wanted` is the `--attach` argument. */
  readonly given: string;
  readonly wanted: string;
  readonly kubernetes: KubernetesTarget | undefined;
  /** Expected number of members. */
  readonly count: number;
  readonly settings: Member['settings'];
}

/** Kubernetes may take up to 5 minutes to restart a killed container. */
const RESTART_TIMEOUT_MS = 330_000;
const POLL_EVERY_MS = 3000;

export async function rejoinPods(request: RejoinRequest): Promise<void> {
  const { given: systemSpec, wanted: selector, kubernetes, settings } = request;
  const system = await loadSystem(systemSpec);
  const target = await resolveAttachTarget(selector, '', { kubernetes, port: system.clientPort });
  const watched = await target.watch?.(systemSpec, await waitUntilAllRunning(target.platform, system, request));
  if (watched === undefined) return;
  const { driver, members } = watched;
  const access = readCredentials(process.env, system);
  const response = new Promise<RejoinResponse>((resolve) => onReport(driver, resolve));
  const rejoining = members.map(({ name }) => toAdapterMember(watched, name, settings, access));
  driver.write(JSON.stringify({ rejoin: rejoining } satisfies RejoinCommand));
  await Promise.race([response, driver.ended]);
  await watched.end();
}

/**
 * Polls until `count` members match the selector `wanted` and are running, and resolves to them with their current
 * addresses. Tolerates API errors.
 */
export async function waitUntilAllRunning(
  platform: Platform,
  system: Findable,
  { wanted, count }: Pick<RejoinRequest, 'wanted' | 'count'>,
  everyMs = POLL_EVERY_MS,
): Promise<readonly AttachedMember[]> {
  const deadline = performance.now() + RESTART_TIMEOUT_MS;
  let wasHealthy = false;
  while (performance.now() < deadline) {
    // Also wait before the first poll: the request to delete pods may still be in flight.
    await delay(everyMs);
    const listed = await platform.list(wanted).catch(() => []);
    const running = listed.filter(({ state }) => state === 'running');
    const whyUnverified = ({ id }: Container) => platform.whyUnverified?.(id).catch(() => 'it cannot be queried');
    const isHealthy =
      running.length >= count && (await Promise.all(running.map(whyUnverified))).every((reason) => !reason);
    // Require two healthy polls in a row: a recovered node responds before it has updated the status of its pods.
    const isStable = isHealthy && wasHealthy;
    wasHealthy = isHealthy;
    if (!isStable) continue;
    const found = await findMembers(platform, wanted, system).catch(() => undefined);
    if (found !== undefined && found.members.length >= count) return found.members;
  }
  throw new UnavailableError('not all members have restarted', wanted, 'see kubectl get pods');
}
