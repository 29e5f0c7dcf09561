/** The standard scenario `upgrade`. */

import { UserError } from '../../../../util/errors.ts';
import type { Step } from '../../../library/types.ts';
import type { Scenario } from '../suite.ts';
import { planPath, sideOf } from './plan-paths.ts';

/** The sleeps let periodic messages cross the versions, and let a cluster notice that all its members are new. */
export const STANDARD_PATHS = {
  rolling: [
    'checkpoint',
    { upgrade: 'one', as: 'canary' },
    { sleep: '5s' },
    'checkpoint',
    { upgrade: 'minority' },
    { sleep: '3s' },
    'checkpoint',
    { restart: 'canary' },
    'checkpoint',
    { rollback: 'canary' },
    'checkpoint',
    { upgrade: 'all' },
    'checkpoint',
  ],
  // No peer stays up to hide that a member has lost its files.
  'full-stop': [
    'checkpoint',
    { upgrade: 'all', atOnce: true },
    'checkpoint',
    { sleep: '5s' },
    { restart: 'all' },
    'checkpoint',
    { rollback: 'all', atOnce: true },
    'checkpoint',
  ],
} satisfies Record<string, readonly Step[]>;

/** Resolves to why the subject or this host cannot run the scenario, or to undefined. No member is started. */
export async function whyNoUpgrade(options: Scenario['options']): Promise<string | undefined> {
  try {
    const side = await sideOf({ ...options, steps: STANDARD_PATHS.rolling });
    await planPath([side, side], STANDARD_PATHS.rolling, { seed: 'init', log: () => undefined });
    return undefined;
  } catch (error) {
    if (error instanceof UserError) return error.what;
    throw error;
  }
}
