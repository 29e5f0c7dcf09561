/** Chooses the part of a run with many faults that charts show in detail. */

import type { Facts } from '../../domain/facts/facts.ts';
import { recoveriesOf } from '../../domain/facts/recovery/recoveries.ts';
import type { RunVerdict } from '../../domain/model/verdict.ts';
import { seconds } from '../../util/format.ts';
import { hasManyFaults, type RunFrame } from '../charts/frame.ts';
import { witnessTimes } from '../space-time/selection.ts';

const FAULTS = { before: 8, after: 2 };

export interface Excerpt {
  readonly frame: RunFrame;
  /** Such as `from 410 s to 436 s, around the violation`. */
  readonly text: string;
}

/** Returns undefined if the whole run can be shown. */
export function excerptOf(frame: RunFrame, facts: Facts, verdict: RunVerdict): Excerpt | undefined {
  if (!hasManyFaults(frame.faults)) return undefined;
  const [time, where] = focusOf(facts, verdict);
  const begun = frame.faults.filter(({ from }) => from <= time);
  const start = begun.at(-FAULTS.before)?.from ?? 0;
  const end = frame.faults[begun.length + FAULTS.after]?.from ?? frame.endS * 1e9;
  const faults = frame.faults.filter(({ from, until }) => from < end && until > start);
  const [startS, endS] = [start / 1e9, end / 1e9];
  return { frame: { ...frame, startS, endS, faults }, text: `from ${seconds(start)} to ${seconds(end)}, ${where}` };
}

function focusOf(facts: Facts, { properties }: RunVerdict): [number, string] {
  const { stoppedAt, checks } = facts.steps;
  const violated = properties.find(({ verdict }) => verdict === 'invalid');
  const times = violated ? witnessTimes(violated) : [];
  if (times.length > 0) return [Math.max(...times), 'around the violation'];
  if (stoppedAt !== undefined) return [stoppedAt.from, 'where the steps stopped'];
  const slowestCheck = recoveriesOf(facts).slowestOf(checks);
  return slowestCheck ? [slowestCheck.from, 'around the slowest recovery'] : [Infinity, 'at the end of the run'];
}
