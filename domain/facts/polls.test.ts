import { describe, expect, it } from 'vitest';
import type { Data } from '../../impl/protocol.ts';
import { Polls, pollStatusOf } from './polls.ts';

describe('pollStatusOf', () => {
  const responses = new Map([
    ['n1', { digest: 'a', life: 1, time: 30 }],
    ['n2', { digest: 'a', life: 2, time: 20 }],
    ['n3', { digest: 'b', life: 1, time: 50 }],
    ['n4', { digest: 'c', life: 1, time: 40 }],
  ]);

  it('finds no pair if all views are equal', () => {
    expect(pollStatusOf(responses, [['n1'], ['n2', 2]])).toEqual({
      isComplete: true,
      pair: undefined,
      earliest: 20,
      latest: 30,
    });
  });

  it('names the first two members whose views differ', () => {
    expect(pollStatusOf(responses, [['n1'], ['n2'], ['n3'], ['n4']])).toEqual({
      isComplete: true,
      pair: ['n1', 'n3'],
      earliest: 20,
      latest: 50,
    });
  });

  it.each<[string, [string, number?]]>([
    ['is missing', ['n5']],
    ['is from another life', ['n3', 2]],
  ])('is incomplete if a response %s', (_, member) => {
    expect(pollStatusOf(responses, [member, ['n1']])).toEqual({
      isComplete: false,
      pair: undefined,
      earliest: 30,
      latest: 30,
    });
  });
});

describe('Polls', () => {
  const MEMBERS = new Map([
    ['n1', 1],
    ['n2', 1],
  ]);

  /** Each round is one digest per member, or `-` for no response. In round r, member n responds at 100 r + n. */
  function pollsOf(rounds: readonly string[]): Polls {
    const polls = new Polls();
    rounds.forEach((digests, index) => {
      const round = index + 1;
      [...digests].forEach((digest, at) => {
        if (digest !== '-') polls.add({ round, member: `n${at + 1}`, life: 1, time: 100 * round + at + 1, digest });
      });
    });
    return polls;
  }

  function fullViews(...views: readonly (readonly [round: number, digest: string, view: Data])[]): Polls {
    const polls = new Polls();
    for (const [at, [round, digest, view]] of views.entries())
      polls.add({ round, member: `n${at + 1}`, life: 1, time: 5, digest, view });
    return polls;
  }

  it.each<[string[], number | undefined, number | undefined]>([
    [[], undefined, undefined],
    [['aa', 'bb'], 102, undefined],
    [['aa', 'ab'], undefined, 2],
    [['ab', 'aa', 'ab', 'bb', 'bb'], 402, 3],
    [['ab', 'a-', 'aa', 'a-'], 302, 1],
  ])('finds that the rounds %j are equal from %s on, and last differed in round %s', (rounds, equalAt, round) => {
    const unequal = round && {
      round,
      pair: ['n1', 'n2'],
      isComplete: true,
      earliest: 100 * round + 1,
      latest: 100 * round + 2,
    };
    expect(pollsOf(rounds).convergenceOf(MEMBERS)).toEqual({ equalAt, unequal });
  });

  it('returns the responses of the last round', () => {
    const polls = pollsOf(['aa', '-b']);
    expect([...polls.rounds.keys()]).toEqual([1, 2]);
    expect([...polls.last]).toEqual([['n2', { digest: 'b', life: 1, time: 202 }]]);
    expect(new Polls().last.size).toBe(0);
  });

  it('tells different views apart that have the same digest', () => {
    const polls = fullViews([2, 'a', { k: 3 }], [2, 'a', { k: 4 }], [2, 'a', { k: 3 }]);
    expect([...polls.last.values()].map(({ digest }) => digest)).toEqual(['a', 'a n2', 'a']);
    expect([...polls.views]).toEqual([
      ['a', { k: 3 }],
      ['a n2', { k: 4 }],
    ]);
  });

  it('forgets the full views of earlier rounds', () => {
    const polls = fullViews([2, 'a', 3], [2, 'b', 4], [3, 'a', 5], [3, 'c', null]);
    expect([...polls.views]).toEqual([
      ['a', 5],
      ['c', null],
    ]);
  });

  it("ignores the final client reads only in a real system's view", () => {
    const view = (value: number) => ({ values: value, numbers: value, stored: value });
    const system = fullViews([2, 'a', { alive: [], ...view(3) }], [2, 'a', { alive: [], ...view(4) }]);
    expect([...system.views]).toEqual([['a', { alive: [], ...view(3) }]]);
    expect([...fullViews([2, 'a', view(3)], [2, 'a', view(4)]).views.keys()]).toEqual(['a', 'a n2']);
  });
});
