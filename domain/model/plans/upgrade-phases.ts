/** The phases of an upgrade. Each begins with a step that changes versions, and lasts until the next such step. */
export const PHASES = {
  mixed: { when: 'while mixed', isRolling: true, version: 'new' },
  'mixed-rollback': { when: 'at the rollback while mixed', isRolling: true, version: 'old' },
  completion: { when: 'during the rollout', isRolling: true, version: 'new' },
  'full-stop': { when: 'after the full stop', isRolling: false, version: 'new' },
  rollback: { when: 'at the rollback', isRolling: false, version: 'old' },
} as const;

export type Phase = keyof typeof PHASES;

export const PHASE_NAMES = Object.keys(PHASES) as Phase[];
