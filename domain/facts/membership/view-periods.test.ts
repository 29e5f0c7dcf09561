import { expect, it } from 'vitest';
import type { MemberStatus } from '../../../impl/protocol.ts';
import type { LinkBlock } from '../../../nemesis/contract/fault.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { TestHistory } from '../history.testkit.ts';
import type { MembershipSource } from './source.ts';
import { faultFinder, viewPeriods } from './view-periods.ts';

const MS = 1e6;
const cut = (...cuts: LinkBlock[]): PlannedFault[] => [
  { id: 'p', type: 'partition', shape: 'chosen', cuts, atMs: 2000, untilMs: 6000 },
];
const FROM_N2 = { from: ['n2'], to: ['n1', 'n3'] };
const TO_N2 = { from: ['n1', 'n3'], to: ['n2'] };

/** Returns when n1, which lists n2 from the start and then as in `marks`, was wrong about it. */
function wrongOf(marks: Record<number, MemberStatus>, faults: PlannedFault[] = [], write?: (one: TestHistory) => void) {
  const history = new TestHistory({ channels: [{ name: 'swim', role: 'membership' }], faults });
  for (const { id, type, atMs, untilMs } of faults)
    history.fault(atMs, id, type, 'start').fault(untilMs, id, type, 'end');
  for (const [atMs, status] of Object.entries({ 0: 'alive' as const, ...marks }))
    history.observe(Number(atMs), 'n1', 'swim', {
      kind: 'status',
      subject: 'n2',
      subjectLife: 0,
      status,
      incarnation: 0,
    });
  write?.(history);
  const { facts, timeline } = history.context();
  for (const line of history.lines.sort((a, b) => ('time' in a ? a.time : 0) - ('time' in b ? b.time : 0)))
    facts.line(line);
  const source = facts.detectors.get('swim')?.source as MembershipSource;
  const faultOf = faultFinder(timeline);
  return [...viewPeriods(source, ['reachable', 'down', 'paused', 'cut-off'])]
    .flat()
    .filter(({ observer, subject }) => observer === 'n1' && subject === 'n2')
    .flatMap((period) =>
      period.wrong.map((one) => [period.truth.state, one.from / MS, one.until / MS, faultOf(period, one)?.id]),
    )
    .sort((a, b) => Number(a[1]) - Number(b[1]));
}

it('a view is wrong until it has noticed a partition, and again until it has noticed the heal', () => {
  expect(wrongOf({ 2500: 'suspect', 3000: 'dead', 6400: 'alive' }, cut(FROM_N2, TO_N2))).toEqual([
    ['cut-off', 2000, 3000, 'p'],
    ['reachable', 6000, 6400, 'p'],
  ]);
});

it.each([
  ['that only sends', [TO_N2]],
  ['that is heard through a third', [{ from: ['n2'], to: ['n1'] }]],
])('nothing is expected about a member %s', (_, cuts) => {
  expect([wrongOf({}, cut(...cuts)), wrongOf({ 3000: 'dead', 6000: 'alive' }, cut(...cuts))]).toEqual([[], []]);
});

it('a member that only receives is cut off', () => {
  expect(wrongOf({}, cut(FROM_N2))).toEqual([['cut-off', 2000, 6000, 'p']]);
});

it('a crashed member that is listed again is a relapse, unless it is about to return', () => {
  const restart = (history: TestHistory) => history.member('n2', 1000, 'crash').up('n2', 9000, 1, 2);
  expect(wrongOf({ 2000: 'dead', 3000: 'alive', 4000: 'dead', 8900: 'alive' }, [], restart)).toEqual([
    ['down', 1000, 2000, undefined],
    ['down', 3000, 4000, undefined],
  ]);
});

it('a paused member may be marked dead until it resumes', () => {
  const pause = (history: TestHistory) => history.member('n2', 1000, 'pause').member('n2', 4000, 'resume');
  expect(wrongOf({ 2000: 'dead' }, [], pause)).toEqual([
    ['paused', 1000, 2000, undefined],
    ['reachable', 4000, Infinity, undefined],
  ]);
});
