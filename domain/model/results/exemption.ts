/** How a verdict records where a claim did not apply. */

export const EXEMPTION_CAUSES = [
  /** The subject lacks the guarantee even without faults. */
  'unclaimed',
  /** The faults are outside the claim's fault model. */
  'faults',
  /** Too many members had lost their state, and had not recovered yet. */
  'state-loss',
  /** There are more, or worse, Byzantine members than the subject tolerates. */
  'byzantine',
  /** Something else that occurred in the run, such as a failed join. */
  'event',
  /** The system shut the member down on purpose. */
  'shutdown',
] as const;

export type ExemptionCause = (typeof EXEMPTION_CAUSES)[number];
