/** What a subject supports on a backend: the capabilities that both have. */

import { declarationOf } from '../../../domain/model/claims/declarations.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { obstaclesOf } from '../../../domain/model/support/obstacles.ts';
import { subjectName, subjectSupport } from '../../../domain/model/support/subject-support.ts';
import { dependencyNamesOf, type SystemWith } from '../../../domain/model/systems/system-capabilities.ts';
import type { AnyDeclaration } from '../../../impl/protocol.ts';
import type { Support, Unsupported } from '../../../nemesis/contract/capabilities.ts';
import type { Obstacle } from '../../../nemesis/contract/refusal.ts';
import { backendSupport, type SubjectKind } from '../../clusters/capabilities.ts';
import { type ClusterName, clustersFor } from '../cluster-registry.ts';
import { customProtocolsIn } from '../protocol-registry.ts';
import type { Subject } from '../subjects/subject.ts';

export function supportOn(cluster: ClusterName, kind: SubjectKind, declarations: readonly AnyDeclaration[]): Support {
  const [ofSubject, ofBackend] = [subjectSupport(declarations), backendSupport(cluster, kind)];
  return (need) =>
    ofSubject(need) ??
    ofBackend(need) ??
    (need === 'wall-clock' && cluster !== 'sim' ? whyClockIsFixed(declarations) : undefined) ??
    (need === 'disk' && kind === 'image' ? whyDiskIsUnknown(declarations) : undefined);
}

/** Only the working directory that hearsay gives a real system is on the disk that it can fill. */
function whyDiskIsUnknown([system]: readonly AnyDeclaration[]): Unsupported | undefined {
  if (system === undefined || !('program' in system) || system.program !== '') return undefined;
  return {
    reason: `without --binary, your image keeps the state of ${system.name} outside the disk that hearsay can fill`,
  };
}

/** A real system's clock is shifted from outside its process. */
function whyClockIsFixed([system]: readonly AnyDeclaration[]): Unsupported | undefined {
  if (system === undefined || !('connect' in system)) return undefined;
  if ('program' in system && system.program === '') {
    const reason = `clock faults affect only a container's first process, and without --binary your image may start ${system.name} as a child process`;
    return { reason, isUnavailable: true };
  }
  if (process.arch === 'x64') return undefined;
  return { reason: 'clock faults on a real system require x86-64', isUnavailable: true };
}

export const declarationsOf = ({ channels }: Plan, { only, registry }: Subject): AnyDeclaration[] =>
  only === undefined ? channels.flatMap((channel) => declarationOf(channel, registry.catalog.protocols) ?? []) : [only];

/** On a real cluster, a library's members would start, do nothing and fail every property. */
const libraryOf = (plan: Plan, subject: Subject): AnyDeclaration | undefined =>
  declarationsOf(plan, subject).find((declaration) => 'inRun' in declaration);

/** The image that members run on `docker` contains only the built-in protocols. */
function customProtocolOf(plan: Plan, { kind, protocols }: Subject): AnyDeclaration | undefined {
  if (kind !== 'protocols' || protocols === undefined) return undefined;
  return customProtocolsIn(protocols.byName).find(({ name }) =>
    plan.channels.some(({ protocol }) => protocol === name),
  );
}

/** Whether members run in pods that hearsay manages. */
export const isInPods = ({ kind, clusters }: Subject): boolean =>
  kind !== 'attached' && clusters.includes('kubernetes');

/** Returns the backends of this machine that could run the plan's members, the subject's default first. */
export function candidatesFor(plan: Plan, subject: Subject): readonly ClusterName[] {
  if (libraryOf(plan, subject) !== undefined) return ['sim'];
  const clusters = isInPods(subject) ? clustersFor(subject.kind, 'docker') : subject.clusters;
  return customProtocolOf(plan, subject) === undefined ? clusters : clusters.filter((cluster) => cluster !== 'docker');
}

/** Returns the obstacle if `cluster` is Kubernetes and the subject has no image for its pods. */
export function missingImage({ kind, clusters, repeat }: Subject, cluster: string | undefined): Obstacle[] {
  // An adapter that is given as an object, which alone has `repeat`, takes no image.
  if (cluster !== 'kubernetes' || clusters.includes(cluster) || repeat !== undefined) return [];
  if (kind !== 'protocols' && kind !== 'system') return [];
  const [needed, image] =
    kind === 'system'
      ? ['that contains the system, unless --attach names running ones', 'NAME']
      : ['with Node.js', 'node:26-slim'];
  const reason = `members in Kubernetes need an image ${needed}`;
  return [{ reason, given: '--cluster kubernetes', fix: `add --image ${image}` }];
}

/** Returns the obstacle if a system would run in hearsay's pods, and only its image's entrypoint can start it. */
function missingBinary({ kind, only, flags }: Subject, cluster: ClusterName): Obstacle[] {
  if (cluster !== 'kubernetes' || (kind !== 'system' && kind !== 'image') || flags.includes('--binary')) return [];
  const { name, program, inImage } = only as AnyDeclaration & SystemWith<'core' | 'installation'>;
  if ((inImage?.program ?? program) !== '') return [];
  const reason = `in Kubernetes, hearsay starts ${name} directly and cannot use the image's entrypoint`;
  return [{ reason, given: '--cluster kubernetes', fix: 'add --binary EXECUTABLE' }];
}

/** Returns why the backend cannot run the plan's members at all, or undefined if it can. */
export function whyNotOn(cluster: ClusterName, plan: Plan, subject: Subject): string | undefined {
  const library = libraryOf(plan, subject);
  if (library !== undefined && cluster !== 'sim') return `${library.name} runs only in the simulator`;
  const custom = cluster === 'docker' ? customProtocolOf(plan, subject) : undefined;
  if (custom !== undefined) return `${custom.name} is a custom protocol, and docker runs only the built-in ones`;
  if (
    cluster === 'kubernetes' &&
    subject.kind !== 'attached' &&
    subject.only &&
    dependencyNamesOf(subject.only).length > 0
  )
    return "the servers in the adapter's dependsOn cannot be started in Kubernetes";
  if (subject.clusters.includes(cluster) || missingImage(subject, cluster).length > 0) return undefined;
  if (cluster === 'sim' && subject.simulation.counterpart !== undefined) return subject.simulation.whyNot;
  if (subject.only === undefined) return '--image needs --system, or --cluster kubernetes';
  const name = `${subjectName(subject.only)}${subject.kind === 'image' ? ' in an image' : ''}`;
  return (cluster === 'sim' && subject.simulation.whyNot) || `${name} cannot run on this backend`;
}

/** Returns the parts of the plan that are not supported on a backend that can run its members. */
export function obstaclesOn(cluster: ClusterName, plan: Plan, subject: Subject): Obstacle[] {
  const kind = cluster === 'kubernetes' && subject.kind === 'system' ? 'image' : subject.kind;
  const missing = obstaclesOf(plan, supportOn(cluster, kind, declarationsOf(plan, subject)));
  const isNamed = ({ given, fault }: Obstacle): boolean =>
    missing.some((other) => (other.fault === undefined ? other.given.endsWith(given) : other.fault === fault));
  const unsafe = subject.attached?.unsafeParts(plan).filter((obstacle) => !isNamed(obstacle)) ?? [];
  return [...missingImage(subject, cluster), ...missingBinary(subject, cluster), ...missing, ...unsafe];
}
