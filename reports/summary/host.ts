/** What a summary says about an overloaded host, and about the runs that were discarded. */

import { describeContention, TOO_LARGE, TOO_LARGE_HINT } from '../../domain/model/recorded/overload.ts';
import type { Contention, InjectorLimit } from '../../domain/model/verdict.ts';
import { unexplainedDiscards } from '../../domain/slo/discarded-runs.ts';
import type { Summary } from '../../domain/slo/summary.ts';
import { describeInjectorLimit, INJECTOR_LIMIT_HINT } from '../../nemesis/contract/injector.ts';
import { plural } from '../../util/format.ts';
import type { Finding } from './model.ts';

export function hostFinding(status: 'unknown' | 'allowed', text: string, evidence: readonly string[] = []): Finding {
  const brief = status === 'unknown' ? ([text, text] as const) : undefined;
  return { harm: 'evidence', status, text, brief, evidence, effects: [], runs: [] };
}

export function discardFindings(summary: Summary): Finding[] {
  const lines = unexplainedDiscards(summary);
  const text = `the host does not explain ${plural(lines.length, 'discarded run')}`;
  return lines.length === 0 ? [] : [hostFinding('unknown', text, lines)];
}

export const discardedPhrase = (count: number): string[] => (count === 0 ? [] : [`${plural(count, 'run')} discarded`]);

export function injectorText(
  runs: readonly { readonly injectorLimit?: InjectorLimit | undefined }[],
): string | undefined {
  const all = runs.flatMap(({ injectorLimit }) => injectorLimit ?? []);
  const where = runs.length > 1 ? `${all.length} of ${runs.length} runs reached a limit. In the first, ` : '';
  const meaning = 'The service may be faster and carry more than was measured';
  return all[0] && `${where}${describeInjectorLimit(all[0])}. ${meaning}: ${INJECTOR_LIMIT_HINT}`;
}

export function contentionText(runs: readonly { readonly contention?: Contention | undefined }[]): string | undefined {
  const all = runs.flatMap(({ contention }) => contention ?? []);
  const where = runs.length > 1 ? `in ${all.length} of ${runs.length} runs, ` : '';
  return all[0] && `${where}${describeContention(all[0])}. If that use is normal, ${TOO_LARGE}: ${TOO_LARGE_HINT}`;
}
