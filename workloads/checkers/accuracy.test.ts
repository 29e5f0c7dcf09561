import { describe, expect, it } from 'vitest';
import { claim, TestHistory } from '../../harness/facts/history.testkit.ts';
import type { MemberStatus } from '../../impl/protocol.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import { linksBetween } from '../../nemesis/targets.ts';
import { createAccuracyChecker } from './accuracy.ts';

const ALL = { links: 'all', atMs: 0, untilMs: 6000 } as const;
const LOSS: PlannedFault = { ...ALL, id: 'l', type: 'loss', probability: 0.1 };
const HEAVY: PlannedFault = { ...LOSS, probability: 0.2 };
const PAUSE: PlannedFault = { id: 'p', type: 'pause', targets: ['n3'], atMs: 1000, untilMs: 3000 };
const KILL: PlannedFault = { id: 'k', type: 'kill', targets: ['n3'], restart: 'with-state', atMs: 1000, untilMs: 3000 };

/** Checks a run in which n1 declares `subject` dead at `atMs` under the given faults. The refutation bound is 1 s. */
function checkAccuracy(faults: readonly PlannedFault[], atMs: number, subject = 'n3', settings = {}) {
  const bounds = { refutationMs: 1000 };
  const channels = [{ name: 'swim', role: 'membership', claims: [claim('accuracy')], bounds, settings }];
  const history = new TestHistory({ channels, faults });
  for (const { id, type, atMs: from } of faults) history.fault(from, id, type, 'start');
  if (faults.includes(KILL)) history.member('n3', 1000, 'crash').up('n3', 3000, 1, 2);
  for (const { id, type, untilMs } of faults) history.fault(untilMs, id, type, 'end');
  history.observe(atMs, 'n1', 'swim', { kind: 'status', subject, subjectLife: 0, status: 'dead', incarnation: 0 });
  history.phase(10_000, 'heal').phase(11_000, 'final').end(12_000);
  return history.property(createAccuracyChecker, 'accuracy');
}

describe('accuracy', () => {
  it.each<readonly [string, readonly PlannedFault[], number, string]>([
    ['without any fault', [], 500, 'n3'],
    ['under a little loss', [LOSS], 3000, 'n3'],
    ['long after a pause', [PAUSE], 4100, 'n3'],
    ['long after a restart', [KILL], 4100, 'n3'],
    ['while another member is down', [KILL], 2000, 'n2'],
  ])('flags a false positive %s', (_, faults, atMs, subject) => {
    const result = checkAccuracy(faults, atMs, subject);
    expect(result).toMatchObject({ verdict: 'invalid', violations: 1, isLate: true });
    expect(result.witness?.lines).toMatchObject([{ time: atMs * 1e6, member: 'n1', subject, status: 'dead' }]);
  });

  it.each(['corrupt', 'duplicate'] as const)('is not excused by --%s 0.1', (type) => {
    expect(checkAccuracy([{ ...ALL, id: 'f', type, probability: 0.1 }], 3000).verdict).toBe('invalid');
  });

  it('is excused by a short delay only if a round trip exceeds a timeout', () => {
    const delay: PlannedFault = { ...ALL, id: 'd', type: 'delay', delayMs: 15, jitterMs: 0 };
    const verdicts = [40, 20].map((probeTimeoutMs) => checkAccuracy([delay], 3000, 'n3', { probeTimeoutMs }).verdict);
    expect(verdicts).toEqual(['invalid', 'valid']);
  });

  it('describes a false declaration of death', () => {
    expect(checkAccuracy([], 500, 'n3').witness?.summary).toMatchInlineSnapshot(
      `"n1 marked n3 dead at 0.500 s, but both were up and connected."`,
    );
  });

  it.each<readonly [string, readonly PlannedFault[], number]>([
    ['under heavy loss', [HEAVY], 3000],
    ['during a pause', [PAUSE], 2000],
    ['soon after it', [PAUSE], 3900],
    ['of a member that is down', [KILL], 2000],
    ['soon after its restart', [KILL], 3900],
  ])('accepts a member being declared dead %s', (_, faults, atMs) => {
    expect(checkAccuracy(faults, atMs)).toMatchObject({ verdict: 'valid', violations: 0, judged: 6 });
  });

  it.each([
    ['saw it leave and return', ['left', 'alive'], 'invalid'],
    ['missed its leave', ['suspect', 'alive'], 'valid'],
    ['has not seen it return', ['left', 'suspect'], 'valid'],
  ] as const)('soon after a return, an observer that %s', (_, [before, after], verdict) => {
    const channels = [
      { name: 'swim', role: 'membership', claims: [claim('accuracy')], bounds: { refutationMs: 1000 } },
    ];
    const history = new TestHistory({ channels, faults: [] });
    const mark = (atMs: number, status: MemberStatus) =>
      history.observe(atMs, 'n1', 'swim', { kind: 'status', subject: 'n3', subjectLife: 0, status, incarnation: 0 });
    history.member('n3', 1000, 'leave');
    mark(1100, before);
    history.member('n3', 1500, 'stop').up('n3', 3000, 2, 1);
    mark(3100, after);
    mark(3300, 'dead');
    history.phase(10_000, 'heal').phase(11_000, 'final').end(12_000);
    expect(history.property(createAccuracyChecker, 'accuracy').verdict).toBe(verdict);
  });

  it('accepts that a member is marked dead which returned from a leave and was then isolated permanently', () => {
    const channels = [
      { name: 'swim', role: 'membership', claims: [claim('accuracy')], bounds: { refutationMs: 1000 } },
    ];
    const core = ['n1', 'n2'];
    const isolation: PlannedFault = {
      id: 'i',
      type: 'partition',
      shape: 'outside',
      cuts: linksBetween(core, ['n3']),
      atMs: 4000,
      untilMs: 10_000,
    };
    const history = new TestHistory({ channels, faults: [isolation], core });
    const marked = { kind: 'status', subject: 'n3', subjectLife: 0, incarnation: 0 } as const;
    history.member('n3', 1000, 'leave').observe(1100, 'n1', 'swim', { ...marked, status: 'left' });
    history
      .member('n3', 1500, 'stop')
      .up('n3', 3000, 2, 1)
      .observe(3100, 'n1', 'swim', { ...marked, status: 'alive' });
    history.fault(4000, 'i', 'partition', 'start').observe(6000, 'n1', 'swim', { ...marked, status: 'dead' });
    history.phase(10_000, 'heal').phase(11_000, 'final').end(12_000);
    expect(history.property(createAccuracyChecker, 'accuracy').verdict).toBe('valid');
  });

  it('is not applicable if faults were active for the whole run', () => {
    const always: PlannedFault = { ...HEAVY, untilMs: 10_000 };
    expect(checkAccuracy([always], 3000)).toMatchObject({ verdict: 'not-applicable' });
  });
});
