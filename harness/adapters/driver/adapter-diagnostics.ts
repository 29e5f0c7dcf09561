/** Calls the adapter's `diagnostics`, in the driver. */
import { inspect } from 'node:util';
import type { Sections } from '../../../domain/model/recorded/diagnostics.ts';
import type { AnySystem, Member } from '../../../domain/model/system.ts';
import { withTimeout } from '../../clusters/common/timeout.ts';

export const DIAGNOSTICS_TIMEOUT_MS = 5000;
const [MAX_TEXTS, MAX_LENGTH] = [10, 1 << 20];

export interface DiagnosticsCommand {
  readonly diagnose: Member;
  readonly isNewVersion: boolean;
}

export interface DiagnosticsResponse {
  readonly diagnosed: string;
  readonly sections: Sections;
}

export const noDiagnostics = (why: string): Sections => ({ "The adapter's diagnostics": why });

export function readDiagnostics(system: AnySystem, member: Member): Promise<Sections> {
  const read = async (): Promise<Sections> => {
    const result = await system.diagnostics?.(member);
    if (typeof result !== 'object' || result === null)
      throw new Error('return texts by title, such as { status: text }');
    const texts = Object.entries(result).slice(0, MAX_TEXTS);
    const textOf = (value: unknown): string => (typeof value === 'string' ? value : inspect(value, { depth: 10 }));
    return Object.fromEntries(texts.map(([title, value]) => [title, textOf(value).slice(0, MAX_LENGTH)]));
  };
  const sections = read().catch((error) => noDiagnostics(`They failed: ${error?.message ?? error}`));
  return withTimeout(sections, DIAGNOSTICS_TIMEOUT_MS, noDiagnostics('They did not return in time.'));
}
