/**
 * The properties that a fault is meant to test, by its effect. A run that leaves one of them unchecked says so in its
 * result.
 */
import { effectOf, isMaintenance, type PlannedFault } from '../../../nemesis/registry.ts';

/** Every fault tests that the cluster recovers from it, and that data stays intact. */
const ALWAYS = [
  ...['convergence', 'refutation', 'reinstatement', 'final-availability'],
  ...['lost-writes', 'phantom-values', 'delivery', 'broadcast-safety', 'mass-conservation', 'consensus-safety'],
];

/** A mild fault also tests `accuracy`. What is mild depends on the subject's bounds, so that checker decides it. */
export function propertiesTestedBy(fault: PlannedFault): readonly string[] {
  const { process, wallErrorMs, isByzantine } = effectOf(fault);
  if (isByzantine) return ['convergence', 'refutation', 'broadcast-safety', 'phantom-values', 'delivery'];
  if (wallErrorMs !== undefined) return [...ALWAYS, 'version-order', 'stale-reads'];
  if (process === 'leave') return [...ALWAYS, 'graceful-leave'];
  if (process !== 'kill') return ALWAYS;
  return [...ALWAYS, 'service', ...(isMaintenance(fault) ? ['readiness'] : ['detection', 'failover'])];
}
