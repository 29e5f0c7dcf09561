import { describe, expect, it } from 'vitest';
import type { MemberPollResult } from '../../../harness/adapters/driver/watch-members.ts';
import { Agreement } from './agreement.ts';
import { ResponseTracker } from './response-tracker.ts';

const TIMEOUT_MS = 5000;

const view = (...away: string[]) =>
  Object.fromEntries(['a', 'b', 'c'].map((name) => [name, away.includes(name) ? 'dead' : 'alive'] as const));

/** Simulates `watch` polling members. Each member's response is a function of time; undefined means no response. */
class Watch {
  readonly responses: ResponseTracker;
  readonly agreement: Agreement;
  readonly lines: string[] = [];
  #nowMs = 0;

  constructor(members: readonly string[], unlistedBecause?: string) {
    this.responses = new ResponseTracker(members, 0);
    this.agreement = new Agreement(this.responses, { name: 'serf', unlistedBecause });
  }

  /** Polls every 500 ms until `untilMs`. */
  until(
    untilMs: number,
    respond: (member: string, atMs: number) => Omit<MemberPollResult, 'member'> | undefined,
  ): this {
    for (; this.#nowMs < untilMs; this.#nowMs += 500) {
      for (const member of this.responses.members) {
        const reading = respond(member, this.#nowMs);
        if (reading !== undefined) this.responses.record({ member, ...reading }, this.#nowMs);
        const line = this.agreement.check(this.#nowMs);
        if (line !== undefined) this.lines.push(line);
      }
    }
    return this;
  }

  end() {
    return this.agreement.end(this.#nowMs, TIMEOUT_MS);
  }
}

const ALL = ['a', 'b', 'c'];
const SILENT = { problem: 'connection refused' };

describe('while watching', () => {
  it('reports when views diverge and when they converge again', () => {
    const watch = new Watch(ALL).until(14_000, (member, atMs) => {
      if (member === 'c' && atMs >= 2000) return SILENT;
      return { view: atMs >= (member === 'a' ? 3000 : 4000) ? view('c') : view() };
    });
    expect(watch.lines).toMatchInlineSnapshot(`
      [
        "all agree: 3 members alive",
        "2 of 3 agree: 3 members alive; no response from c",
        "c is marked alive by b, but not by a",
        "2 of 3 agree: 2 members alive; c is dead; no response from c (again, after about 1 s)",
      ]
    `);
  });

  it('does not report convergence when the dissenting member merely stops responding', () => {
    const watch = new Watch(ALL).until(6000, (member, atMs) => {
      if (member === 'c' && atMs >= 4000) return SILENT;
      return { view: member === 'c' && atMs >= 1000 ? view('a') : view() };
    });
    expect(watch.lines).toMatchInlineSnapshot(`
      [
        "all agree: 3 members alive",
        "a is marked alive by a, b, but not by c",
        "2 of 3 agree: 3 members alive; no response from c",
      ]
    `);
  });

  it('rate-limits reports of a long disagreement', () => {
    const watch = new Watch(['a', 'b']).until(25_000, (member) => ({ view: member === 'a' ? view('c') : view() }));
    expect(watch.lines).toMatchInlineSnapshot(`
      [
        "c is marked alive by b, but not by a",
      ]
    `);
    expect(watch.end().exitCode).toBe(1);
    expect(watch.end().text).toMatchInlineSnapshot(
      `"members have disagreed for about 25 s: c is marked alive by b, but not by a; serf guarantees convergence within 5 s; never polled: c (100 responses from 2 members in 25 s)"`,
    );
  });

  it('reports when no member responds', () => {
    expect(new Watch(ALL).until(9000, () => SILENT).lines).toEqual([]);
    expect(new Watch(ALL).until(11_000, () => SILENT).lines).toMatchInlineSnapshot(`
      [
        "no member responds",
      ]
    `);
  });
});

describe('at the end of a watch', () => {
  it('reports agreement, with the number of responses behind it', () => {
    const { text, exitCode } = new Watch(ALL).until(10_000, () => ({ view: view() })).end();
    expect(exitCode).toBe(0);
    expect(text).toMatchInlineSnapshot(`"all 3 members agreed throughout (60 responses from 3 members in 10 s)"`);
  });

  it.each<readonly [string, readonly string[], number, Parameters<Watch['until']>[1]]>([
    ['a member is silent all the time', ALL, 12_000, (member) => (member === 'c' ? SILENT : { view: view('c') })],
    [
      'a member answers once and then never again, and nobody says why',
      ALL,
      12_000,
      (member, atMs) => (member === 'c' && atMs > 0 ? undefined : { view: view() }),
    ],
    [
      'the watch ends before a member had time to answer',
      ALL,
      1000,
      (member) => (member === 'c' ? undefined : { view: view() }),
    ],
    ['the watch ends before anybody had time to answer', ALL, 1000, () => undefined],
    ['a member lists nobody', ALL, 10_000, (member) => ({ view: member === 'c' ? {} : view() })],
    [
      'all agree on a list that lacks a member that was named',
      ALL,
      10_000,
      () => ({ view: { a: 'alive', b: 'alive' } }),
    ],
    ['only one member was asked, which always agrees with itself', ['a'], 10_000, () => ({ view: view() })],
    [
      'members list one that nobody asked, such as one that was stopped before the watch',
      ['a', 'b'],
      10_000,
      () => ({ view: view('c') }),
    ],
    [
      'members began to disagree just before the end',
      ALL,
      10_000,
      (member, atMs) => ({ view: member === 'a' && atMs >= 9000 ? view('c') : view() }),
    ],
  ])('is inconclusive if %s', (_, members, untilMs, respond) => {
    const { text, exitCode } = new Watch(members, 'mend it').until(untilMs, respond).end();
    expect(exitCode).toBe(2);
    expect(text).toMatchSnapshot();
  });

  it('reports members that were temporarily unresponsive', () => {
    const watch = new Watch(ALL).until(20_000, (member, atMs) =>
      member === 'c' && atMs >= 5000 && atMs < 12_000 ? SILENT : { view: view() },
    );
    expect(watch.end().exitCode).toBe(0);
    expect(watch.end().text).toMatchInlineSnapshot(
      `"all 3 members agree at the end; earlier, no response from c for 7.5 s (106 responses from 3 members in 20 s)"`,
    );
  });

  it('trusts the views of members whose names are unknown, as when they share an address', () => {
    const listed = { view: { 'host-a': 'alive', 'host-b': 'alive' } } as const;
    const { text, exitCode } = new Watch(['10.0.0.1:7001', '10.0.0.1:7002']).until(5000, () => listed).end();
    expect(exitCode).toBe(0);
    expect(text).toMatchInlineSnapshot(`"both members agreed throughout (20 responses from 2 members in 5 s)"`);
  });
});
