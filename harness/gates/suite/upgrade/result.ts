/** The result of an upgrade scenario, as suite.json stores it. */

import * as z from 'zod';
import { PHASE_NAMES } from '../../../../domain/model/plans/upgrade-phases.ts';
import { exitCodeFor } from '../../../../domain/model/results/exit-code.ts';

/** Relative to the scenario's directory. */
const report = z.string().regex(/^\w[\w.-]*\/(upgrade|control)\/run-\d+\/report\.html$/);

const COUNTS = z.object({ checkpoints: z.int(), expected: z.int(), found: z.int() });

const PHASE_RESULT = z.object({
  path: z.string(),
  phase: z.enum(PHASE_NAMES),
  /** `excused`: it failed, as an intended break says. `skipped`: the policy rules it out. */
  status: z.enum(['passed', 'failed', 'excused', 'skipped', 'not tested']),
  /** What failed, or why the phase was skipped or not tested. */
  reason: z.string().optional(),
  /** Of the first run that failed in the phase, or else completed it. */
  counts: COUNTS.optional(),
  controlCounts: COUNTS.optional(),
  /** It passed, but had a failure that neither recurred often enough nor occurred in a control. */
  isFlaky: z.boolean().optional(),
  /**
   * It was not tested, because too few runs repeated a failure, because the upgrades kept having one that no control got
   * to, or because of an intended break that does not name it.
   */
  isOpen: z.boolean().optional(),
  /** What failed is an SLO or the bandwidth, and no property. */
  isAboutMetric: z.boolean().optional(),
  /** In the first rolling phase: the runs' median bytes per member and second, over all the time while mixed. */
  bandwidth: z.object({ upgrade: z.number().optional(), control: z.number().optional() }).optional(),
  evidence: z.array(z.string()).optional(),
  reports: z.object({ upgrade: report, control: report.optional() }).optional(),
});

export const UPGRADE_RESULT = z.object({
  /** Empty if the scenario was not due. */
  phases: z.array(PHASE_RESULT),
  /** Over all paths. */
  pairs: z.int(),
  notes: z.array(z.string()),
  /** Those of the notes that say what was not tested, and those that say how to go on. */
  gaps: z.array(z.string()).optional(),
  hints: z.array(z.string()).optional(),
});

export type PhaseResult = z.infer<typeof PHASE_RESULT>;
export type UpgradeResult = z.infer<typeof UPGRADE_RESULT>;

/** A pass needs a phase that passed. */
export function exitCodeOfUpgrade({ phases }: UpgradeResult): number {
  const failed = phases.filter(({ status }) => status === 'failed');
  const lacksEvidence = phases.length > 0 && !phases.some(({ status }) => status === 'passed');
  return exitCodeFor({
    invalid: failed.some(({ isAboutMetric }) => !isAboutMetric),
    failed: failed.length > 0,
    unknown: lacksEvidence || phases.some(({ isOpen }) => isOpen),
  });
}
