/** One entry of one view in a valid history is made wrong. HEARSAY_SEEDS sets the number of histories per subject. */
import { describe, expect, it } from 'vitest';
import type { HistoryLine } from '../../../domain/model/history.ts';
import { combineVerdicts } from '../../../domain/model/verdict.ts';
import type { Random } from '../../../impl/protocol.ts';
import { split } from '../../../util/rng.ts';
import { failuresOf, seedCount } from '../e2e/scenario.testkit.ts';
import { type CheckedRun, lateViews, oracleOf, toleranceMs } from './compare.testkit.ts';
import type { Duty } from './oracle.testkit.ts';
import { check, type History, simulate } from './runs.testkit.ts';

const { HEARSAY_PREFIX: PREFIX = 'views' } = process.env;
const SEEDS = Array.from({ length: seedCount(1, 20) }, (_, index) => `${PREFIX}-${index}`);
const EDITS = 4;

const pick = <T>(random: Random, items: readonly T[]): T => {
  expect(items).not.toHaveLength(0);
  return items[random.int(items.length)] as T;
};

/** Each fault, and the recovery after it, lasts for several bounds. */
function validHistory(name: string, seed: string) {
  const random = split(seed, name);
  const { bounds } = check(simulate(name, seed, 6, [{ kill: 'one', for: '1s' }])).channels[0] ?? {};
  const long = `${Math.ceil(4 * Math.max(bounds?.detectionMs ?? 0, bounds?.convergenceMs ?? 0))}ms`;
  const faults = [
    { kill: 'one' },
    { partition: pick(random, ['one', 'majority']) },
    pick(random, [{ pause: 'one' }, { loss: '1%' }]),
  ];
  const steps = random.shuffle(faults).flatMap((fault) => [{ ...fault, for: long }, 'check', { sleep: long }]);
  const history = simulate(name, seed, 6, steps);
  const run = check(history);
  expect([combineVerdicts(run.properties), ...failuresOf(run.properties)]).toEqual(['valid']);
  return { history, random, ...oracleOf(run) };
}

function withWrongEntry(
  history: History,
  { observer, subject, truth }: Duty,
  fromMs: number,
  forMs: number,
): CheckedRun {
  const [from, until] = [Math.round(fromMs * 1e6), Math.round((fromMs + forMs) * 1e6)];
  const timeOf = (line: HistoryLine): number => (line.type === 'environment' ? 0 : line.time);
  const entries = history.lines
    .filter((line) => line.type === 'observe' && line.kind === 'status')
    .filter((line) => line.member === observer && line.subject === subject && line.time <= until);
  const last = entries.at(-1) as (typeof entries)[number];
  const replaced = new Set<HistoryLine>(entries.filter(({ time }) => time >= from));
  const lines: HistoryLine[] = [
    ...history.lines.filter((line) => !replaced.has(line)),
    { ...last, time: from, status: truth === 'running' ? 'dead' : 'alive' },
    { ...last, time: until },
  ];
  return check({ ...history, lines: lines.sort((a, b) => timeOf(a) - timeOf(b)) });
}

describe.each(['swim', 'adapter'])('%s', (name) => {
  const histories = new Map<string, ReturnType<typeof validHistory>>();
  const edits = () =>
    SEEDS.flatMap((seed) => Array.from({ length: EDITS }, () => seed)).map((seed) => ({
      seed,
      ...histories.getOrInsertComputed(seed, () => validHistory(name, seed)),
    }));

  it.each(['running', 'down', 'cut off'])('a wrong view of a member that is %s fails beyond its bound', (truth) => {
    for (const { seed, history, duties, random } of edits()) {
      const slackMs = ({ fromMs, untilMs, boundMs }: Duty): number => untilMs - fromMs - 1.05 * boundMs;
      const duty = pick(
        random,
        duties.filter((each) => each.truth === truth && slackMs(each) > 0),
      );
      const fromMs = duty.fromMs + random.next() * slackMs(duty);
      const run = withWrongEntry(history, duty, fromMs, 1.05 * duty.boundMs);
      expect(lateViews(run), JSON.stringify({ seed, fromMs, duty })).not.toEqual([]);
    }
  });

  it('a shorter one after a heal is part of that recovery', () => {
    for (const { seed, history, duties, times, random } of edits()) {
      const heal = pick(
        random,
        times.filter(({ metric, about }) => metric === 'views_convergence_ms' && !about.includes('loss')),
      );
      const rightAtMs = heal.atMs + heal.ms;
      const duty = pick(
        random,
        duties.filter(
          ({ truth, fromMs, untilMs }) => truth === 'running' && fromMs <= rightAtMs && rightAtMs < untilMs,
        ),
      );
      const afterMs = heal.ms + (0.1 + 0.8 * random.next()) * (duty.boundMs - heal.ms);
      const forMs = random.next() * (afterMs - heal.ms);
      const run = withWrongEntry(history, duty, heal.atMs + afterMs - forMs, forMs);
      const [, said] = run.recoveries?.findLast(({ atMs }) => atMs < heal.atMs)?.times.views_convergence_ms ?? [];
      const edit = JSON.stringify({ seed, heal, afterMs, forMs, said, duty });
      expect(Math.abs((said ?? Infinity) - afterMs), edit).toBeLessThanOrEqual(toleranceMs(afterMs));
      expect(lateViews(run), edit).toEqual([]);
    }
  });
});
