/** Plans and runs the adapters of this directory through the library. */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { planOptions } from '../../gates/suite/proposal/standard-scenarios.ts';
import type { RunOptions } from '../../library/types.ts';

export const adapterAt = (name: 'adapter' | 'groups' | 'database'): string =>
  join(fileURLToPath(new URL('.', import.meta.url)), `${name}.mjs`);

export const planOf = async (options: RunOptions): Promise<Plan> => (await planOptions(options)).after.planOf(1);

/** Fails unless these properties are violated or, without any, unless all hold. */
export function expectViolated({ properties }: Pick<RunVerdict, 'properties'>, ...names: string[]): void {
  const failed = properties.filter(({ verdict }) => verdict === 'invalid' || verdict === 'unknown');
  const text = failed.map(({ name, verdict, reason }) => `${name} is ${verdict}: ${reason}`).join('\n');
  if (names.length === 0) expect(text).toBe('');
  for (const name of names) expect(failed.find((one) => one.name === name)?.verdict, text).toBe('invalid');
}
