/** What each fault affected, as a verdict stores it. */
import type { PropertyResult } from '../verdict.ts';

/**
 * A row of the `fault-effect` checker's details. `met` counts what the fault saw, `hit` what it affected; `found` has a
 * role's holders.
 */
interface StoredEffect {
  readonly fault: string;
  readonly what: string;
  readonly met: number;
  readonly hit: number;
  readonly found?: string;
  readonly isSkipped?: boolean;
  readonly peak?: string;
  readonly connections?: string;
  /** The actual window, if the run decided it. */
  readonly atMs?: number;
  readonly untilMs?: number;
}

/** By the fault's ID. */
export function storedEffects(properties: readonly PropertyResult[]): ReadonlyMap<string, StoredEffect> {
  const stored = properties.find(({ name }) => name === 'fault-effect')?.details?.effects ?? [];
  return new Map((stored as unknown as readonly StoredEffect[]).map((effect) => [effect.fault, effect]));
}
