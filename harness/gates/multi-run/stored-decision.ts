/** decision.json: the comparison that decided a gate. Reports, the exit code and `--combine` read it. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { digestOf } from '../../../domain/model/canonical-json.ts';
import type { Summary } from '../../../domain/slo/summary.ts';
import { attempt } from '../../../util/attempt.ts';
import { UserError } from '../../../util/errors.ts';
import { readText } from '../../app/execution/files.ts';
import { withMet } from '../../migrations/slo-result.ts';
import { MARKERS, writeAtomically } from '../../run/store/store.ts';
import type { ComparedRuns } from './comparison-result.ts';

const [FORMAT, VERSION] = ['hearsay-decision', 1];

/** JSON has no infinity, which stands for an event that never completed. */
const replacer = (_: string, value: unknown): unknown =>
  typeof value === 'number' && !Number.isFinite(value) ? { number: String(value) } : value;

const reviver = (_: string, value: { number?: unknown } | null): unknown =>
  typeof value?.number === 'string' ? Number(value.number) : value;

/** A decision holds for these runs and SLOs only, and not once they were measured or judged again. */
const inputsOf = (...sides: Summary[]): string =>
  digestOf(JSON.parse(JSON.stringify(sides.map(({ runs, slos, definitions }) => ({ runs, slos, definitions })))));

const digestsOf = (...sides: Summary[]): string[] =>
  [sides, sides.map((side) => ({ ...side, slos: side.slos?.map(withMet) }))].map((each) => inputsOf(...each));

export function storeDecision(dir: string, comparison: ComparedRuns, before: Summary, after: Summary): void {
  const stored = { format: FORMAT, version: VERSION, inputs: inputsOf(before, after), comparison };
  writeAtomically(join(dir, MARKERS.decision), `${JSON.stringify(stored, replacer, 1)}\n`);
}

/** Undefined if none was stored for these summaries. */
export function storedDecision(dir: string, before: Summary, after: Summary): ComparedRuns | undefined {
  const path = join(dir, MARKERS.decision);
  if (!existsSync(path)) return undefined;
  const text = readText(path, 'the decision of the gate');
  const { format, version, inputs, comparison } = attempt(() => JSON.parse(text, reviver)) ?? {};
  const { rows, skipped, primary, events } = comparison ?? {};
  const lists = [rows, skipped, primary, events?.runs, events?.leaders, events?.outliers];
  if (format === FORMAT && version === VERSION && lists.every(Array.isArray))
    return digestsOf(before, after).includes(inputs) ? comparison : undefined;
  throw new UserError(
    'the decision is corrupt, or of another version',
    path,
    'delete this file, or repeat the command',
  );
}
