/** Kubernetes, and clusters that are already running. */

import type { Contribution } from '../../domain/model/extension-point.ts';
import { DEPLOYMENTS, PROTOCOLS_IN_PODS } from '../../harness/app/extension-points.ts';
import { commands, POD_CLEANUP } from '../../harness/cli/extension-points.ts';
import { ATTACHED_RUNS } from '../../harness/clusters/docker/extension-points.ts';

export const contributions: readonly Contribution[] = [
  commands({
    name: 'watch',
    place: ['Investigate:', 5],
    summary: 'report when the members of a running cluster disagree; read-only',
    load: async () => (await import('./commands/watch.ts')).addWatchCommand,
  }),
  DEPLOYMENTS.providedBy(async () => ({
    attachedSystem: (await import('./subject/attached-system.ts')).attachedSystem,
    systemInPods: (await import('./subject/managed-pods.ts')).systemInPods,
  })),
  PROTOCOLS_IN_PODS.providedBy(async () => (await import('./subject/managed-pods.ts')).protocolsInPods),
  ATTACHED_RUNS.providedBy(async () => (await import('./docker/restore-run.ts')).restoreRun),
  POD_CLEANUP.providedBy(() => import('./commands/clean-pods.ts')),
];
