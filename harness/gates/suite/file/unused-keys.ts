/** Refuses the options of hearsay.yaml that have no effect. One at the top needs an effect in only one scenario. */
import { unusedOptions } from '../../../app/options/unused-options.ts';
import type { Subject } from '../../../app/subjects/subject.ts';
import type { Scenario } from '../suite.ts';

export function checkKeysAreUsed(scenarios: readonly Scenario[]): void {
  const unused = scenarios.map(({ options }) => unusedOptions(options));
  for (const [index, { name, source, inherited = [] }] of scenarios.entries()) {
    for (const [key, error] of unused[index] ?? []) {
      const isUsedElsewhere = scenarios.some((other, at) => other.inherited?.includes(key) && !unused[at]?.has(key));
      if (key === 'profile' || (inherited.includes(key) && isUsedElsewhere)) continue;
      error.message = `${source}: scenario ${name}: ${error.message}`;
      throw error;
    }
  }
}

/**
 * Only the subject shows whether `profile` has an effect. Released versions of `init` wrote it at the top for any
 * subject, so there it gives a note.
 */
export function checkProfile({ options, inherited = [] }: Scenario, subject: Subject): string[] {
  const error = unusedOptions(options, { subject }).get('profile');
  if (error === undefined) return [];
  if (inherited.includes('profile')) return [`note: ${error.message}`];
  throw error;
}
