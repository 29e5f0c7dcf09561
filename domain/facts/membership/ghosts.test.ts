/** Three members. The heal is at 10 s, and views may take 3 s to agree that a member is gone. */
import { describe, expect, it } from 'vitest';
import type { MemberStatus } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import type { CheckedChannel } from '../../model/claims/channel-claims.ts';
import { claim, type TestChannel, TestHistory, type TestOptions } from '../history.testkit.ts';
import { ghostsAt, isGhostPending, quietSince, tracksGhosts } from './ghosts.ts';

const MS = 1e6;
type Write = (history: TestHistory) => void;

function setUp(write: Write, channel: Partial<TestChannel> = {}, options: Partial<TestOptions> = {}) {
  const declared = { bounds: { convergenceMs: 2000, detectionMs: 3000 }, claims: [claim('other'), claim('ghosts')] };
  const history = new TestHistory({
    channels: [{ name: 'c', role: 'membership', ...declared, retentionMs: () => 4000, ...channel }],
    ...options,
  });
  write(history);
  const context = history.phase(10_000, 'heal').end(20_000).context();
  for (const line of history.lines.sort((a, b) => ('time' in a && 'time' in b ? a.time - b.time : 0)))
    context.facts.line(line);
  return [context, context.channels[0] as CheckedChannel] as const;
}

const ghostsOf = (...args: Parameters<typeof setUp>) => [...ghostsAt(...setUp(...args), 20_000 * MS)];
const mark = (history: TestHistory, atMs: number, observer: string, status: MemberStatus) =>
  history.observe(atMs, observer, 'c', { kind: 'status', subject: 'n3', subjectLife: 1, status, incarnation: 0 });
const crashed = (history: TestHistory) => mark(history.member('n3', 2000, 'crash'), 2500, 'n1', 'dead');
const listed = (history: TestHistory, atMs: number, id: string) =>
  history.observe(atMs, 'n1', 'c', { kind: 'entry', id, subject: 'n3', status: 'dead' });
const UNDECLARED = { retentionMs: undefined };

it('ghosts are tracked if the plan records removals, or if members report their entries', () => {
  expect(tracksGhosts(...setUp(crashed))).toBe(true);
  expect(tracksGhosts(...setUp(crashed, UNDECLARED))).toBe(false);
  expect(tracksGhosts(...setUp((history) => listed(history, 100, 'a'), UNDECLARED))).toBe(true);
  expect(tracksGhosts(...setUp(() => undefined))).toBe(false);
  expect(ghostsOf(() => undefined)).toEqual([]);
});

describe('a ghost', () => {
  it('has the retention time of its status', () => {
    const retentionMs: TestChannel['retentionMs'] = ({ status }) => (status === 'dead' ? 4000 : 500);
    const common = { id: 'n3', subject: 'n3', hasLeft: false };
    expect(ghostsOf((history) => mark(crashed(history), 100, 'n2', 'alive'), { retentionMs })).toEqual([
      { ...common, observer: 'n1', status: 'dead', time: 2500 * MS, retentionMs: 4000, boundMs: 7000 },
      { ...common, observer: 'n2', status: 'alive', time: 100 * MS, retentionMs: 500, boundMs: 3500 },
    ]);
  });

  it.each([
    [600_000, 603_000],
    [600_001, Infinity],
  ])('with a retention of %i ms has a bound of %d ms', (retentionMs, boundMs) => {
    expect(ghostsOf(crashed, { retentionMs: () => retentionMs })).toMatchObject([{ retentionMs, boundMs }]);
  });

  it.each<['leave' | 'crash', number, MemberStatus, boolean]>([
    ['leave', 2000, 'left', true],
    ['leave', 1999, 'left', false],
    ['leave', 2500, 'dead', false],
    ['crash', 2500, 'left', false],
  ])('after a %s at 2000 ms and a mark at %i ms as %s is known to have left: %s', (event, atMs, status, hasLeft) => {
    const write: Write = (history) => {
      mark(mark(history.member('n3', 2000, event), 100, 'n1', 'alive'), atMs, 'n1', status);
      mark(history, 3000, 'n2', 'dead');
    };
    expect(ghostsOf(write)).toMatchObject([{ hasLeft }, { hasLeft }]);
  });

  const faults = ['forget', 'remove'].map(
    (step): PlannedFault => ({ id: step, type: 'operator', step, targets: ['n3'], atMs: 1000, untilMs: 9000 }),
  );
  const step = (history: TestHistory, atMs: number, fault: string, subject = 'n3') =>
    history.observe(atMs, 'n1', 'c', { kind: 'operator', fault, subject });
  const restarted = (history: TestHistory) => history.up('n3', 6000, 1, 2).member('n3', 7000, 'crash');
  const withTwoIds = (history: TestHistory) => listed(listed(restarted(crashed(history)), 100, 'a'), 6100, 'b');

  it.each<[string, Write, (string | undefined)[]]>([
    [
      'the last step on its member',
      (history) => step(step(crashed(history), 4000, 'forget'), 5000, 'remove'),
      ['remove'],
    ],
    ['no step on a running member', (history) => step(crashed(history), 1000, 'forget'), [undefined]],
    ['no step on another member', (history) => step(crashed(history), 5000, 'forget', 'n2'), [undefined]],
    [
      'no step before a restart with its id',
      (history) => step(restarted(crashed(history)), 5000, 'forget'),
      [undefined],
    ],
    [
      'a step before a restart with another id',
      (history) => step(withTwoIds(history), 5000, 'forget'),
      ['forget', undefined],
    ],
    ['no step on a later id', (history) => step(withTwoIds(history), 8000, 'forget'), [undefined, 'forget']],
  ])('has %s', (_, write, expected) => {
    expect(ghostsOf(write, {}, { faults }).map((ghost) => ghost.step)).toEqual(expected);
  });
});

describe('the retention time', () => {
  const delay = (delayMs: number): PlannedFault => ({
    id: `d${delayMs}`,
    type: 'delay',
    links: 'all',
    delayMs,
    jitterMs: 0,
    atMs: 0,
    untilMs: 9000,
  });

  it.each<[string, Write, Partial<TestOptions>, number]>([
    ['at the heal', crashed, {}, 10_000],
    ['after delayed messages have arrived', crashed, { faults: [delay(300), delay(200)] }, 10_300],
    ['after the allowance for scheduling', crashed, { conditions: { schedulingMs: 50 } }, 10_050],
    ['at the last start', (history) => crashed(history).up('n3', 11_000), {}, 11_000],
    ['at the last exit', (history) => history.member('n3', 12_000, 'crash').phase(12_000, 'final'), {}, 12_000],
    [
      'before an exit after the final reads',
      (history) => history.member('n3', 12_001, 'crash').phase(12_000, 'final'),
      {},
      10_000,
    ],
  ])('starts %s', (_, write, options, expectedMs) => {
    expect(quietSince(setUp(write, {}, options)[0])).toBe(expectedMs * MS);
  });

  it.each<[string, number, Partial<TestChannel>, boolean]>([
    ['at its bound', 17_000, {}, true],
    ['after its bound', 17_001, {}, false],
    ['if it is kept forever', 11_000, { retentionMs: () => Infinity }, false],
    ['without a claim', 11_000, { claims: [claim('other')] }, false],
    ['if it is not guaranteed', 11_000, { claims: [claim('ghosts', { strength: 'none' })] }, false],
    ['outside the fault model', 11_000, { claims: [claim('ghosts', { beyond: () => 'too many crashes' })] }, false],
  ])('decides whether the removal of a ghost is pending %s', (_, atMs, channel, expected) => {
    expect(isGhostPending(...setUp(crashed, channel), atMs * MS)).toBe(expected);
  });

  it('is not waited for if the history omits removals', () => {
    const [context, channel] = setUp(crashed);
    for (const entries of context.facts.entries.values()) entries.areRemovalsRecorded = false;
    expect(isGhostPending(context, channel, 11_000 * MS)).toBe(false);
  });
});
