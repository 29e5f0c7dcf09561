/**
 * Detections, rejoins, suspicions and accuracy. Members know each other from 100 ms on. The heal is at 15 s, and the
 * end at 20 s.
 */
import { describe, expect, it } from 'vitest';
import type { MemberStatus } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { TestHistory } from '../history.testkit.ts';
import { ViewHistory } from '../views.ts';
import { DetectorQuality } from './detector-quality.ts';

const MS = 1e6;
const END_MS = 20_000;
const toMs = (values: readonly number[]) => values.map((ns) => ns / MS);

class Cluster extends TestHistory {
  constructor(members: readonly string[], faults: readonly PlannedFault[]) {
    super({ channels: [{ name: 'c', role: 'membership' }], members, faults });
    for (const { id, type, atMs, untilMs } of faults) {
      this.fault(atMs, id, type, 'start');
      if (untilMs <= END_MS) this.fault(untilMs, id, type, 'end');
    }
  }

  /** A life of 0 stands for a protocol that reports none. */
  formed(life = 1): this {
    for (const observer of this.members)
      for (const subject of this.members) this.marks(observer, subject, { 100: 'alive' }, life);
    return this;
  }

  /** `statuses` are by time in ms. */
  marks(observer: string, subject: string, statuses: Record<number, MemberStatus>, subjectLife = 1): this {
    for (const [atMs, status] of Object.entries(statuses))
      this.observe(Number(atMs), observer, 'c', { kind: 'status', subject, subjectLife, status, incarnation: 0 });
    return this;
  }

  recalls(observer: string, subject: string, atMs: number, status: MemberStatus): this {
    return this.observe(atMs, observer, 'c', { kind: 'recall', subject, subjectLife: 1, status, incarnation: 0 });
  }

  pause(member: string, fromMs: number, untilMs: number): this {
    return this.member(member, fromMs, 'pause').member(member, untilMs, 'resume');
  }

  restart(member: string, fromMs: number, untilMs: number, life = 1): this {
    return this.member(member, fromMs, 'crash').up(member, untilMs, life, life === 1 ? 2 : 1);
  }

  quality(): DetectorQuality {
    const { facts } = this.phase(15_000, 'heal').end(END_MS).context();
    for (const line of this.lines.sort((a, b) => ('time' in a && 'time' in b ? a.time - b.time : 0))) facts.line(line);
    return facts.detectors.get('c') as DetectorQuality;
  }
}

const pair = (...faults: PlannedFault[]) => new Cluster(['n1', 'n2'], faults).formed();
const trio = (...faults: PlannedFault[]) => new Cluster(['n1', 'n2', 'n3'], faults).formed();

/** Each block is written as `senders > receivers`. */
function partition(atMs: number, untilMs: number, ...blocks: string[]): PlannedFault {
  const cuts = blocks.map((block) => {
    const [from = [], to = []] = block.split(' > ').map((side) => side.split(' '));
    return { from, to };
  });
  return { id: `p${atMs}`, type: 'partition', shape: 'chosen', cuts, atMs, untilMs };
}

const byzantine = (member: string): PlannedFault => ({
  id: 'b',
  type: 'byzantine',
  targets: [member],
  channel: 'c',
  behaviour: 'x',
  atMs: 0,
  untilMs: 9000,
});

it('a detector is observed if a member reports the status of another, or the cluster is pre-formed', () => {
  const unobserved = new Cluster(['n1', 'n2'], [partition(2000, 5000, 'n1 > n2')])
    .marks('n1', 'n1', { 100: 'alive' })
    .quality();
  expect(unobserved.isObserved).toBe(false);
  const { source } = unobserved;
  expect(new DetectorQuality({ ...source, views: new ViewHistory(source.timeline, true) }).isObserved).toBe(true);
  expect(pair().quality().isObserved).toBe(true);
});

describe('the crash of n2 at 2 s', () => {
  const crashed = (...faults: PlannedFault[]) => pair(...faults).member('n2', 2000, 'crash');
  const detected = (...faults: PlannedFault[]) =>
    crashed(...faults).marks('n1', 'n2', { 2200: 'suspect', 2500: 'dead' });
  const restarted = (atMs: number, ...faults: PlannedFault[]) => pair(...faults).restart('n2', 2000, atMs);
  const window = { id: 'f', targets: ['n2'], restart: 'with-state', untilMs: 4000 } as const;
  const NONE = {
    detected: [],
    missedBy: [],
    suspecting: 0,
    watchedMs: 18_000,
    hasRestarted: false,
    acrossPartition: 0,
  };
  const RESTARTED = { watchedMs: 3000, hasRestarted: true };

  it.each<[string, Cluster, object]>([
    ['is detected by the first dead mark', detected(), { detected: [500] }],
    ['is missed by a suspicion', crashed().marks('n1', 'n2', { 2200: 'suspect' }), { missedBy: ['n1'], suspecting: 1 }],
    [
      'is detected only after a relapse',
      detected().marks('n1', 'n2', { 3000: 'alive', 14000: 'dead' }),
      { detected: [12_000] },
    ],
    ['is missed after a relapse that lasts', detected().marks('n1', 'n2', { 3000: 'alive' }), { missedBy: ['n1'] }],
    [
      'stays detected if the observer sees the restart first',
      restarted(5000).marks('n1', 'n2', { 2500: 'dead', 4900: 'alive' }),
      { ...RESTARTED, detected: [500] },
    ],
    [
      'is not detected by an earlier false positive',
      detected().marks('n1', 'n2', { 1000: 'dead', 1500: 'alive' }),
      { detected: [500] },
    ],
    ['is not detected by a later life', crashed().marks('n1', 'n2', { 2500: 'alive' }, 2), { missedBy: ['n1'] }],
    [
      'is timed from the kill',
      detected({ ...window, type: 'kill', atMs: 1800 }),
      { detected: [700], watchedMs: 18_200 },
    ],
    [
      'can be detected until the restart',
      restarted(5000).marks('n1', 'n2', { 4999: 'dead' }),
      { ...RESTARTED, detected: [2999] },
    ],
    [
      'is missed after the restart',
      restarted(5000).marks('n1', 'n2', { 5001: 'dead' }),
      { ...RESTARTED, missedBy: ['n1'] },
    ],
    ['is not watched after an immediate restart', restarted(2000), { ...RESTARTED, watchedMs: 0 }],
    [
      'is missed once a failed host is back',
      restarted(5000, { ...window, type: 'host-failure', atMs: 2000 }).marks('n1', 'n2', { 4500: 'dead' }),
      { ...RESTARTED, watchedMs: 2000, missedBy: ['n1'] },
    ],
    [
      'is detected by an observer that starts then',
      pair()
        .restart('n1', 2000, 2000)
        .recalls('n1', 'n2', 2000, 'alive')
        .member('n2', 2000, 'crash')
        .marks('n1', 'n2', { 2500: 'dead' }),
      { detected: [500] },
    ],
    ['is detected by an observer that crashes afterwards', detected().member('n1', 2501, 'crash'), { detected: [500] }],
    [
      'is detected by an observer that is paused at other times',
      detected().pause('n1', 1000, 2000),
      { detected: [500] },
    ],
    ['leaves out an observer that crashes first', crashed().member('n1', 2499, 'crash'), {}],
    ['leaves out an observer that is paused', detected().pause('n1', 2300, 2400), {}],
    ['leaves out an observer that marked it dead before', crashed().marks('n1', 'n2', { 1999: 'dead' }), {}],
    ['leaves out an observer that does not know it', detected().restart('n1', 500, 1000, 2), {}],
    ['leaves out an observer that never lists it', crashed().restart('n1', 500, 1000, 2), {}],
    ['leaves out a Byzantine observer', detected(byzantine('n1')), {}],
    ['counts a detection across a partition apart', detected(partition(2400, 3000, 'n1 > n2')), { acrossPartition: 1 }],
    ['is not missed across a partition', crashed(partition(2400, 3000, 'n1 > n2')), {}],
  ])('%s', (_, cluster, expected) => {
    const found = cluster.quality().detections.filter(({ crash }) => crash.member === 'n2');
    expect(
      found.map(({ crash: _crash, watchedNs, ...rest }) => ({
        ...rest,
        detected: toMs(rest.detected),
        watchedMs: watchedNs / MS,
      })),
    ).toEqual([{ ...NONE, ...expected }]);
  });
});

describe('a partition from 2 to 6 s', () => {
  const blocking = (...blocks: string[]) => partition(2000, 6000, ...blocks);
  const cut = (...faults: PlannedFault[]) => pair(blocking('n2 > n1'), ...faults);
  const marked = (cluster: Cluster) => cluster.marks('n1', 'n2', { 2200: 'suspect', 2500: 'dead' });
  const loss = (untilMs: number): PlannedFault => ({
    id: 'l',
    type: 'loss',
    links: 'all',
    probability: 0.9,
    atMs: 1000,
    untilMs,
  });
  const isolating = blocking('n3 > n1', 'n3 > n2', 'n1 n2 > n3');

  it.each<[string, Cluster, number[], Record<number, number>]>([
    ['is detected by the first dead mark', marked(cut()), [500], {}],
    ['is detected in the other direction', pair(blocking('n1 > n2')).marks('n2', 'n1', { 2500: 'dead' }), [500], {}],
    ['is detected until its end', cut().marks('n1', 'n2', { 5999: 'dead' }), [3999], {}],
    ['is detected only after a relapse', marked(cut()).marks('n1', 'n2', { 3000: 'alive', 4000: 'dead' }), [2000], {}],
    ['is missed after a relapse that lasts', marked(cut()).marks('n1', 'n2', { 3000: 'alive' }), [], { 4000: 1 }],
    [
      'stays detected if the observer sees the heal first',
      marked(cut()).marks('n1', 'n2', { 5900: 'alive' }),
      [500],
      {},
    ],
    ['is missed after its end', cut().marks('n1', 'n2', { 6001: 'dead' }), [], { 4000: 1 }],
    ['that never heals is watched until the end', pair(partition(2000, 30_000, 'n2 > n1')), [], { 18000: 1 }],
    [
      'is detected after earlier mistakes',
      marked(cut().marks('n1', 'n2', { 1000: 'dead', 1500: 'suspect' })),
      [500],
      {},
    ],
    ['leaves out a member that is marked dead at its start', cut().marks('n1', 'n2', { 2000: 'dead' }), [], {}],
    ['is timed from an earlier crash', marked(cut().member('n2', 1500, 'crash')), [1000], {}],
    ['is watched from an earlier crash', cut().member('n2', 1500, 'crash'), [], { 4500: 1 }],
    ['is timed from a crash after a blocked link', marked(cut(loss(1500)).member('n2', 1500, 'crash')), [1000], {}],
    ['leaves out a link that was blocked before', marked(cut(loss(2100))), [], {}],
    ['leaves out a member that was paused before', marked(cut().pause('n2', 1999, 2100)), [], {}],
    ['includes a member whose pause ends at its start', marked(cut().pause('n2', 1000, 2000)), [500], {}],
    ['includes a member that starts with it', marked(cut().restart('n2', 1000, 2000)), [500], {}],
    [
      'includes an observer that starts with it',
      marked(cut().restart('n1', 1000, 2000).recalls('n1', 'n2', 2000, 'alive')),
      [500],
      {},
    ],
    ['leaves out an observer that never lists the member', cut().restart('n1', 500, 1000, 2), [], {}],
    ['includes an observer that crashes afterwards', marked(cut()).member('n1', 2501, 'crash'), [500], {}],
    ['leaves out an observer that crashes first', cut().member('n1', 5999, 'crash'), [], {}],
    ['includes an observer that is paused afterwards', marked(cut()).pause('n1', 2500, 3000), [500], {}],
    ['leaves out an observer that is paused first', marked(cut()).pause('n1', 2300, 2400), [], {}],
    [
      'has a sample for each pair of different sides',
      trio(isolating).marks('n2', 'n3', { 2700: 'dead' }),
      [700],
      { 4000: 3 },
    ],
    ['leaves out Byzantine members', trio(isolating, byzantine('n2')), [], { 4000: 2 }],
    ['has no samples if a member bridges it', trio(blocking('n1 > n3', 'n3 > n1')), [], {}],
  ])('%s', (_, cluster, detectedMs, missedByMs) => {
    const { detected = [], missed = [] } = cluster.quality().partitionDetections[0] ?? {};
    expect(toMs(detected)).toEqual(detectedMs);
    expect(Object.fromEntries([...missed].map(([ns, count]) => [ns / MS, count]))).toEqual(missedByMs);
  });
});

describe('the restart of n2 at 5 s', () => {
  const down = (cluster: Cluster, life = 1) =>
    cluster.restart('n2', 2000, 5000, life).marks('n1', 'n2', { 2500: 'dead' });
  const back = (cluster: Cluster, atMs = 5200) => down(cluster).marks('n1', 'n2', { [atMs]: 'alive' });
  function rejoinsOf(cluster: Cluster) {
    const { rejoins, source } = cluster.quality();
    const rejoinedAt = source.timeline.uptimes.get('n2')?.flatMap((uptime) => rejoins.rejoinedAt.get(uptime) ?? []);
    return [rejoins.completed, rejoins.never, rejoinedAt ?? []].map(toMs);
  }

  it.each<[string, Cluster, number[], number[], number[]]>([
    [
      'ends when the last observer lists it',
      back(trio(), 5700).marks('n3', 'n2', { 2500: 'dead', 5100: 'suspect', 5300: 'alive' }),
      [700, 300],
      [],
      [5700],
    ],
    ['may never end', down(pair()), [], [15_000], [END_MS]],
    ['takes no time if it is still listed', pair().restart('n2', 2000, 5000), [0], [], [5000]],
    [
      'needs the new life',
      down(pair(), 2).marks('n1', 'n2', { 5200: 'alive' }).marks('n1', 'n2', { 5400: 'alive' }, 2),
      [400],
      [],
      [5400],
    ],
    [
      'needs no new life if none are reported',
      new Cluster(['n1', 'n2'], []).formed(0).restart('n2', 2000, 5000, 2),
      [0],
      [],
      [5000],
    ],
    ['is timed from the end of a partition', back(pair(partition(4000, 6000, 'n1 > n2')), 6400), [400], [], [6400]],
    ['is not timed within a partition', back(pair(partition(4000, 6000, 'n1 > n2'))), [], [], [5200]],
    [
      'includes an observer that starts then',
      back(pair().restart('n1', 5000, 5000).recalls('n1', 'n2', 5000, 'dead')),
      [200],
      [],
      [5200],
    ],
    ['leaves out an observer that is down', down(pair()).member('n1', 4000, 'crash'), [], [], [5000]],
    [
      'leaves out an observer that never lists it',
      new Cluster(['n1', 'n2'], []).restart('n2', 2000, 5000),
      [],
      [],
      [5000],
    ],
    ['leaves out a Byzantine observer', back(pair(byzantine('n1'))), [], [], [5000]],
    ['is left out if it is Byzantine', back(pair(byzantine('n2'))), [], [], []],
  ])('%s', (_, cluster, ...expected) => {
    expect(rejoinsOf(cluster)).toEqual(expected);
  });

  type Listed = readonly [atMs: number, id: string, address: string, status?: MemberStatus];
  const OLD: Listed = [100, 'a', 'h1'];

  it.each<[string, { id: string; host?: string; address?: string } | undefined, Listed[], number | undefined]>([
    ['nothing has changed', { id: 'a', host: 'h1' }, [OLD], 200],
    ['it reports no entry of its own', undefined, [OLD], 200],
    ['it reports no address', { id: 'a' }, [OLD], 200],
    ['its new id is listed by then', { id: 'b', host: 'h1' }, [OLD, [5200, 'b', 'h1']], 200],
    ['its new id is listed later', { id: 'b', host: 'h1' }, [OLD, [5600, 'b', 'h1']], 600],
    ['its new id is never listed', { id: 'b', host: 'h1' }, [OLD], undefined],
    ['no entry is alive', { id: 'b', host: 'h1' }, [[100, 'a', 'h1', 'dead']], 200],
    [
      'its new address is listed later',
      { id: 'a', address: 'h2' },
      [OLD, [5400, 'a', 'h1'], [5500, 'a', 'h2', 'suspect'], [5600, 'a', 'h2']],
      600,
    ],
    [
      'several entries become current',
      { id: 'b', host: 'h1' },
      [OLD, [5200, 'b', 'h1'], [5200, 'b', 'h1', 'dead'], [5800, 'b', 'h1'], [5600, 'c', 'h1']],
      600,
    ],
  ])('waits for a current entry after the status at 5.2 s, if %s', (_, own, listed, expectedMs) => {
    const entry = { kind: 'entry', subject: 'n2', status: 'alive' } as const;
    const cluster = back(pair()).observe(100, 'n2', 'c', { ...entry, id: 'a', host: 'h1' });
    if (own !== undefined) cluster.observe(5000, 'n2', 'c', { ...entry, ...own });
    for (const [atMs, id, address, status = 'alive'] of listed)
      cluster.observe(atMs, 'n1', 'c', { ...entry, id, address, status });
    expect(rejoinsOf(cluster)).toEqual(expectedMs === undefined ? [[], [15_000], [5200]] : [[expectedMs], [], [5200]]);
  });
});

describe('suspicions of n3', () => {
  const suspected = (cluster: Cluster, atMs = 3000, observer = 'n1') =>
    cluster.marks(observer, 'n3', { [atMs]: 'suspect' });
  const cut = (...blocks: string[]) => trio(partition(2000, 5000, ...blocks));
  const restarted = () => trio().restart('n1', 1000, 2500, 2);

  it.each<[string, Cluster, number[], number[]]>([
    [
      'are mistakes from their start, and from the first dead status',
      suspected(trio()).marks('n1', 'n3', { 4000: 'dead' }),
      [3000],
      [4000],
    ],
    [
      'are none once it has crashed',
      suspected(trio()).marks('n1', 'n3', { 4000: 'dead' }).member('n3', 4000, 'crash'),
      [3000],
      [],
    ],
    ['are none once the observer is leaving', suspected(trio().member('n1', 2000, 'leave')), [], []],
    ['are none for a leave', trio().marks('n1', 'n3', { 3000: 'left' }), [], []],
    ['are none for another life', trio().marks('n1', 'n3', { 3000: 'dead' }, 2), [], []],
    [
      'are none within a second of its rejoin',
      suspected(suspected(trio().restart('n3', 1000, 2000), 2999), 3000, 'n2'),
      [3000],
      [],
    ],
    ['are none if the observer is Byzantine', suspected(trio(byzantine('n1'))), [], []],
    ['are none if it is Byzantine', suspected(trio(byzantine('n3'))), [], []],
    [
      'are explained for under a second after a partition',
      suspected(cut('n1 > n3'), 5999).marks('n1', 'n3', { 9000: 'dead' }),
      [],
      [],
    ],
    ['are mistakes a second after a partition', suspected(cut('n1 > n3'), 6000), [6000], []],
    [
      'are mistakes over a healthy link, although gossip from a separated member may have caused them',
      suspected(suspected(cut('n1 > n3')), 3500, 'n2'),
      [3500],
      [],
    ],
    ['are explained by its pause', suspected(trio().pause('n3', 1000, 2500)), [], []],
    ["are mistakes after the observer's pause", suspected(trio().pause('n1', 1000, 2500)), [3000], []],
    ['are explained while a restarted observer has yet to hear of it', suspected(restarted()), [], []],
    ['are mistakes once it has', suspected(restarted().marks('n1', 'n3', { 2600: 'alive' })), [3000], []],
  ])('%s', (_, cluster, ...expected) => {
    const { falseSuspicions, falsePositives } = cluster.quality().accuracy.episodes;
    expect([falseSuspicions, falsePositives].map(toMs)).toEqual(expected);
  });
});

describe('accuracy', () => {
  const NONE = {
    falseSuspicions: 0,
    falsePositives: 0,
    flaps: 0,
    markedDead: 0,
    mistakenObservers: 0,
    separatedObservers: 0,
    longest: undefined,
    refuted: [],
    unrefuted: [],
  };
  const mistakes = (count: number, observers: number) => ({
    falseSuspicions: count,
    falsePositives: count,
    flaps: count,
    markedDead: count,
    mistakenObservers: observers,
  });
  const SEPARATED = { markedDead: 1, separatedObservers: 1 };
  const overlapping = (atMs: number) =>
    trio()
      .marks('n1', 'n3', { 2000: 'dead', 4000: 'alive' })
      .marks('n2', 'n3', { 2500: 'dead', 3000: 'alive', [atMs]: 'dead', 4500: 'alive' });
  const cut = (statuses: Record<number, MemberStatus>) =>
    trio(partition(2000, 5000, 'n1 > n3')).marks('n1', 'n3', statuses);

  it.each<[string, Cluster, object]>([
    [
      'counts suspicions and false positives apart',
      trio().marks('n1', 'n3', { 2000: 'suspect', 3000: 'dead', 3400: 'alive', 6000: 'suspect', 6200: 'alive' }),
      { ...mistakes(1, 1), falseSuspicions: 2, longest: 'n1 400', refuted: [1400, 200] },
    ],
    [
      'counts mistakes that overlap once',
      overlapping(4000),
      { ...mistakes(1, 3), longest: 'n1 2000', refuted: [2000, 500, 500] },
    ],
    [
      'counts mistakes that do not overlap apart',
      overlapping(4001),
      { ...mistakes(2, 3), longest: 'n1 2000', refuted: [2000, 500, 499] },
    ],
    [
      'counts mistakes about different members apart, and keeps the first of the longest',
      trio().marks('n1', 'n2', { 2000: 'dead', 2500: 'alive' }).marks('n2', 'n3', { 2000: 'dead', 2500: 'alive' }),
      { ...mistakes(2, 2), longest: 'n1 500', refuted: [500, 500] },
    ],
    [
      'counts a mistake before the heal',
      trio().marks('n1', 'n3', { 14999: 'dead' }),
      { ...mistakes(1, 1), flaps: 0, longest: 'n1 5001', unrefuted: [5001] },
    ],
    ['only times a mistake from the heal on', trio().marks('n1', 'n3', { 15000: 'dead' }), { longest: 'n1 5000' }],
    [
      'times a mark from the end of its partition',
      cut({ 3000: 'dead', 5600: 'alive' }),
      { ...SEPARATED, longest: 'n1 600', refuted: [600] },
    ],
    [
      'times a refutation at the end of the partition',
      cut({ 3000: 'dead', 5000: 'alive' }),
      { ...SEPARATED, refuted: [0] },
    ],
    [
      'counts each return over a bad link as a flap, but not the one that the heal brings',
      cut({ 2100: 'dead', 2500: 'alive', 3000: 'dead', 3999: 'alive', 4500: 'dead', 5000: 'alive' }),
      { markedDead: 3, separatedObservers: 3, flaps: 2, refuted: [0] },
    ],
    ['times no refutation within the partition', cut({ 3000: 'dead', 4000: 'alive' }), SEPARATED],
    [
      'counts and times a suspicion over a healthy link from its start',
      cut({ 3000: 'suspect', 5600: 'alive' }).marks('n2', 'n3', { 3500: 'suspect', 5400: 'alive' }),
      { falseSuspicions: 1, refuted: [600, 1900] },
    ],
    [
      'takes the longest connected part of a mark',
      cut({ 3000: 'dead', 6000: 'alive' }).pause('n1', 5500, 5800),
      { ...SEPARATED, longest: 'n1 500', refuted: [200] },
    ],
    [
      'counts what an observer marks after its own pause',
      trio().pause('n1', 2000, 4000).marks('n1', 'n3', { 4001: 'dead', 4300: 'alive' }),
      { ...mistakes(1, 1), longest: 'n1 299', refuted: [299] },
    ],
    [
      'does not count a paused member as running',
      trio().pause('n3', 2000, 4000).marks('n1', 'n3', { 3000: 'dead', 4300: 'alive' }),
      { markedDead: 1, refuted: [300] },
    ],
  ])('%s', (_, cluster, expected) => {
    const { longestMarkedDead: longest, refutations, episodes, marks } = cluster.quality().accuracy;
    expect({
      ...Object.fromEntries(Object.entries(episodes).map(([kind, { length }]) => [kind, length])),
      mistakenObservers: marks.mistaken,
      separatedObservers: marks.separated,
      longest: longest && `${longest.period.observer} ${longest.forNs / MS}`,
      refuted: toMs(refutations.completed),
      unrefuted: toMs(refutations.never),
    }).toEqual({ ...NONE, ...expected });
  });
});
