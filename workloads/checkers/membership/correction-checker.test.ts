import { describe, expect, it } from 'vitest';
import { claim, type TestOptions } from '../../../domain/facts/history.testkit.ts';
import type { ViewEntry } from '../../../domain/facts/views.ts';
import type { Bounds, Exemption } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import type { Findings } from '../common/claims.ts';
import { Exemptions } from '../common/exemptions.ts';
import { Scenario } from '../common/scenario.testkit.ts';
import { CorrectionChecker, correctionResults } from './correction-checker.ts';

interface Setup extends Partial<TestOptions> {
  readonly bounds?: Bounds;
  readonly hasFormed?: true;
}

const formatEntry = ({ status, life }: ViewEntry): string => `${status}/${life}`;
const entry = (atMs: number, incarnation = 0, life = 1): ViewEntry => ({
  time: atMs * 1e6,
  life,
  status: 'alive',
  incarnation,
});
const exempt = (member: string, fromMs: number, untilMs?: number): Exemption => ({
  why: 'documented',
  members: [member],
  fromMs,
  untilMs,
});

/** A false positive must be corrected within 2 s, and a member must be known within 3 s. */
function cluster({ bounds = { refutationMs: 2000, convergenceMs: 3000 }, hasFormed, ...options }: Setup = {}) {
  const channels = [{ name: 'p', role: 'membership', claims: [claim('reinstatement')], bounds }];
  return new Scenario({ ...options, channels }, { hasFormed });
}

/** The heal is at 10 s, and the run ends at 11 s. */
function checkerOf(run: Scenario, ...list: Exemption[]): CorrectionChecker {
  const context = run.finish(11_000).replay();
  const [channel, views] = [context.channels[0], context.facts.views.get('p')];
  if (channel === undefined || views === undefined) throw new Error('the plan has no membership protocol');
  const claimed = {
    property: 'reinstatement',
    channel: 'p',
    strength: 'guaranteed',
    rate: 0,
    exemptions: new Exemptions(list),
  } as const;
  const checker = new CorrectionChecker(context, channel, claimed, views, formatEntry);
  checker.statuses = run.lines.filter(({ type }) => type === 'observe').length;
  return checker;
}

function findingsOf(checker: CorrectionChecker): Findings {
  checker.checkCorrections({
    isUnresolved: ({ entries }) => entries.at(-1)?.status === 'dead',
    isKnown: (last, life) => last.status === 'alive' && last.life === life,
    viewVerb: 'lists it as',
  });
  const { corrected, known, incarnations, order } = checker;
  return checker.findings({
    subProperties: { reinstated: corrected, known, incarnations, order },
    suspectVerb: 'mark dead',
    suspectedVerb: 'marked dead',
    incomplete: undefined,
    validReason: 'held',
  });
}

const find = (run: Scenario, ...list: Exemption[]) => findingsOf(checkerOf(run, ...list));
const formsOf = ({ forms = [] }: Findings) => Object.fromEntries(forms.map(({ form, count }) => [form, count]));
/** n1 marks n2 dead, and retracts that. */
const mistaken = (atMs: number, untilMs: number) =>
  cluster().meet().mark(atMs, 'n1', 'n2', 'dead').mark(untilMs, 'n1', 'n2', 'alive');

describe('false positives', () => {
  it('are counted and described by sub-property', () => {
    const run = mistaken(1000, 2000).mark(3000, 'n2', 'n1', 'dead').mark(6000, 'n2', 'n1', 'alive');
    const found = find(run.mark(4000, 'n3', 'n1', 'dead'));
    expect(found).toMatchObject({
      checked: 9,
      violations: 3,
      isLate: true,
      invalidReason:
        '2 of 3 false positives were not corrected in time; 1 of 6 running members were missing from a final view',
      witness: { summary: expect.stringContaining('n2 marked n1 dead at 3.000 s') },
    });
    expect(formsOf(found)).toEqual({ late: 1, never: 2 });
    expect(found.details).toEqual({
      statuses: 14,
      unjudged: 0,
      boundMs: 2000,
      reinstated: { judged: 3, violations: 2 },
      known: { judged: 6, violations: 1 },
      incarnations: { judged: 0, violations: 0 },
      order: { judged: 0, violations: 0 },
    });
  });

  it.each([
    [9500, 'dead', 'the run ended before the bound expired, with 1 running member still marked dead'],
    [9500, 'suspect', undefined],
    [10_500, 'dead', undefined],
  ] as const)('that begin at %i ms as %s are not checked', (atMs, status, missing) => {
    const found = find(cluster().meet().mark(atMs, 'n1', 'n2', status));
    expect([found.violations, found.missing, found.details?.unjudged]).toEqual([0, missing, 1]);
  });

  it('do not include crashes', () => {
    const { details } = find(cluster().meet().member('n2', 500, 'crash').mark(1000, 'n1', 'n2', 'dead'));
    expect(details).toMatchObject({ unjudged: 0, reinstated: { judged: 0 } });
  });

  it.each([
    ['is retracted during it', 2000, exempt('n2', 1500, 4000), 0, 0],
    ['is retracted within the bound after it', 6000, exempt('n2', 1500, 4000), 1, 0],
    ['was overdue before it', 6000, exempt('n1', 5000), 1, 1],
    ['involves other members', 2000, exempt('n3', 0), 1, 0],
  ])('with an exemption, one that %s', (_, untilMs, exemption, judged, violations) => {
    expect(find(mistaken(1000, untilMs), exemption).details?.reinstated).toEqual({ judged, violations });
  });

  it('of or by a Byzantine member are ignored', () => {
    const faults: PlannedFault[] = [
      { id: 'b', type: 'byzantine', targets: ['n3'], channel: 'p', behaviour: 'x', atMs: 0, untilMs: 9000 },
    ];
    const run = cluster({ faults }).meet().mark(1000, 'n1', 'n3', 'dead').mark(1000, 'n3', 'n1', 'dead');
    expect(find(run)).toMatchObject({ checked: 2, violations: 0 });
  });
});

describe('the final views', () => {
  const pair = (setup: Setup = {}) => cluster({ members: ['n1', 'n2'], ...setup });
  const reborn = (atMs: number) => pair().meet().member('n2', 1000, 'crash').up('n2', atMs, 2);

  it.each<readonly [string, number, Record<string, number>, () => Scenario]>([
    ['a new life as old as the longer bound', 2, { 'missing-member': 2 }, () => reborn(8000)],
    ['a younger life', 0, {}, () => reborn(8001)],
    ['a recent mark of the old life', 2, { 'missing-member': 2 }, () => reborn(8000).mark(10_500, 'n1', 'n2', 'dead')],
    ['a mark as old as the longer bound', 2, { never: 2 }, () => pair().meet().mark(8000, 'n1', 'n2', 'dead')],
    ['a younger mark', 1, { never: 1 }, () => pair().meet().mark(8001, 'n1', 'n2', 'dead')],
  ])('with %s have %i checked pairs and the violations %j', (_, judged, forms, build) => {
    const found = find(build());
    expect(found.details?.known).toMatchObject({ judged });
    expect(formsOf(found)).toEqual(forms);
  });

  it('are cited with the last entry, if there is one', () => {
    expect(find(reborn(5000).mark(5000, 'n2', 'n1', 'alive')).witness).toMatchObject({
      summary: 'n2 has been up in life 2 since 5.000 s, but at the end n1 lists it as alive/1.',
      lines: [{ member: 'n1', subject: 'n2', subjectLife: 1 }],
    });
    expect(find(pair().mark(0, 'n1', 'n2', 'alive')).witness).toEqual({
      summary: 'n1 has been up in life 1 since 0.000 s, but at the end n2 does not list it.',
      lines: [],
    });
  });

  describe('of a cluster that starts formed', () => {
    const formed = () => cluster({ members: ['n1', 'n2', 'n3', 'n4'], hasFormed: true });
    const known = (run: Scenario, ...list: Exemption[]) =>
      find(run.mark(100, 'n1', 'n2', 'alive'), ...list).details?.known;

    it('are correct unless an observer reported a change', () => {
      expect(known(formed())).toEqual({ judged: 12, violations: 0 });
      expect(known(formed().mark(1000, 'n1', 'n3', 'dead'))).toEqual({ judged: 12, violations: 1 });
    });

    it('leave out crashed and exempt members', () => {
      expect(known(formed().member('n4', 500, 'crash').mark(1000, 'n1', 'n4', 'dead'))).toEqual({
        judged: 6,
        violations: 0,
      });
      expect(known(formed(), exempt('n4', 0))).toEqual({ judged: 6, violations: 0 });
    });

    it('must learn of a new life, which must learn of all others', () => {
      expect(known(formed().member('n4', 500, 'crash').up('n4', 1000, 2))).toEqual({ judged: 12, violations: 6 });
    });
  });
});

describe('safety', () => {
  const log = { observer: 'n1', subject: 'n2', uptimeIndex: 0, before: undefined, entries: [], recalled: undefined };

  it('checks the transitions outside exemptions', () => {
    const checker = checkerOf(cluster().meet(), exempt('n2', 3000, 4000));
    checker.checkTransition(log, entry(0), entry(1000), undefined);
    checker.checkTransition(log, entry(0), entry(3500), 'exempt');
    checker.checkTransition(log, entry(1000, 0, 2), entry(5000), 'it went back');
    expect(findingsOf(checker)).toMatchObject({
      isLate: false,
      invalidReason: '1 of 2 status transitions were illegal',
      witness: {
        summary: 'n1 changed its view of n2 from alive/2 to alive/1 at 5.000 s: it went back.',
        lines: [{ time: 1e9 }, { time: 5e9 }],
      },
    });
  });

  it('checks the first report of each incarnation of a life, unless it is exempt', () => {
    const checker = checkerOf(cluster().meet(), exempt('n2', 8000));
    checker.recordIncarnation('n1', 'n2', entry(3000, 4));
    checker.recordIncarnation('n3', 'n2', entry(2000, 4));
    checker.recordIncarnation('n1', 'n2', entry(2000, 4));
    checker.recordIncarnation('n1', 'n2', entry(5000, 5));
    checker.recordIncarnation('n1', 'n2', entry(6000, 4, 2));
    checker.recordIncarnation('n1', 'n2', entry(9000, 6));
    checker.checkIncarnations((_, { incarnation }) => (incarnation === 5 ? undefined : 'never had it'));
    expect(findingsOf(checker)).toMatchObject({
      invalidReason: '2 of 3 incarnations appeared at another member before their owner',
      witness: { summary: 'n3 listed n2 as alive/1 at 2.000 s, but n2 never had it.' },
    });
  });

  it.each<readonly [string, number, () => Scenario, string | undefined]>([
    ['only a legal transition', 0, () => cluster().meet(), undefined],
    ['an illegal transition', 1, () => cluster().meet(), 'illegal'],
    ['a correction', 2, () => mistaken(1000, 2000), undefined],
    ['a correction and an illegal transition', 2, () => mistaken(1000, 2000), 'illegal'],
  ])('before a final exemption, %s counts as %i checked cases', (_, checked, build, why) => {
    const checker = checkerOf(build(), { why: 'documented', fromMs: 5000 });
    checker.checkTransition(log, entry(0), entry(1000), why);
    expect(findingsOf(checker).checked).toBe(checked);
  });

  it('counts the final views of members that are not exempt', () => {
    expect(find(cluster().meet(), exempt('n3', 0)).checked).toBe(2);
  });

  it('counts legal transitions if nothing is exempt', () => {
    const checker = checkerOf(cluster().meet().member('n2', 500, 'crash').member('n3', 500, 'crash'));
    checker.checkTransition(log, entry(0), entry(1000), undefined);
    expect(findingsOf(checker).checked).toBe(1);
  });
});

it.each<readonly [string, () => Scenario, inapplicable: string | undefined, missing: string | undefined]>([
  [
    'one member',
    () => cluster({ members: ['n1'] }).meet(),
    'the plan has one member, so there is no peer to mark dead',
    undefined,
  ],
  ['two members', () => cluster({ members: ['n1', 'n2'] }).meet(), undefined, undefined],
  ['no status', cluster, undefined, 'no member reported the status of a peer'],
  [
    'no change in a formed cluster',
    () => cluster({ hasFormed: true }),
    'no member was marked dead',
    'no member reported the status of a peer',
  ],
  [
    'a change in a formed cluster',
    () => cluster({ hasFormed: true }).mark(100, 'n1', 'n2', 'alive'),
    undefined,
    undefined,
  ],
  [
    'no bound',
    () => cluster({ bounds: {} }).mark(100, 'n1', 'n2', 'dead'),
    undefined,
    'p claims reinstatement, but declares no bound for it',
  ],
])('says what is missing with %s', (_, build, inapplicable, missing) => {
  const found = find(build());
  expect([found.inapplicable, found.missing, found.violations]).toEqual([inapplicable, missing, 0]);
});

it('has a result only for membership protocols that claim the property', () => {
  const claims = [claim('reinstatement')];
  const channels = [
    { name: 'p', role: 'membership', claims },
    { name: 'q', role: 'membership' },
    { name: 'r', role: 'map', claims },
  ];
  const context = new Scenario({ channels }).finish().replay();
  expect(correctionResults(context, 'reinstatement', formatEntry, findingsOf)).toMatchObject([{ channel: 'p' }]);
});
