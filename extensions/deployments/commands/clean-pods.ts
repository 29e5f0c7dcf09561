/** `hearsay clean` in Kubernetes. */

import { withRetries } from '../../../harness/cli/commands/clean.ts';
import type { RunSelector } from '../../../harness/clusters/docker/cleanup.ts';
import { cleanRuns } from '../kubernetes/cleanup.ts';
import { Kubectl, toStartupError } from '../kubernetes/kubectl.ts';
import { resolveKubectl } from '../kubernetes/target.ts';
import { rejoinPods } from '../subject/rejoin-pods.ts';

export async function cleanPods(scope: RunSelector, { context, target }: { context?: string; target?: string }) {
  const kubectl = target === undefined ? await resolveKubectl({ context }) : new Kubectl(JSON.parse(target));
  const clean = () => cleanRuns(kubectl, scope);
  return (typeof scope === 'string' ? clean() : withRetries(clean)).catch((error: unknown) => {
    throw toStartupError(error);
  });
}

export async function rejoin(request: string): Promise<void> {
  await rejoinPods(JSON.parse(request));
}
