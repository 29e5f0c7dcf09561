/**
 * Conformance scenarios for the member lifecycle (start, invoke, poll, kill, pause, leave, stop) and the cluster's
 * clock.
 */
import { it } from 'vitest';
import type { ClusterFixture } from './cluster-fixture.testkit.ts';
import { MS, PAIR, planOf, type RunScenario } from './plans.testkit.ts';

/** Short rounds, so that a running member soon sends messages. */
const FAST_GOSSIP = { 'anti-entropy': { intervalMs: 50 } };

export function memberConformance(runScenario: RunScenario): void {
  it('starts members, reports them up, relays their responses and polls their views', async ({ expect }) => {
    const fixture = await runScenario({
      plan: planOf(['n1', 'n2', 'n3'], FAST_GOSSIP),
      script(fixture) {
        const poll = (round: number, isFull: boolean): void => {
          for (const name of PAIR) fixture.at(0, (cluster) => cluster.poll(name, round, isFull));
        };
        fixture.start(0, 'n1', 1, 1, false);
        fixture.start(100, 'n2', 1, 1, false);
        fixture.sequence([
          [() => fixture.ups.length === 2, () => poll(1, false)],
          [
            () => fixture.digests(1, 'anti-entropy').length === 2,
            (cluster) => {
              cluster.invoke('n1', 7, 'anti-entropy', 'write', { key: 'k', value: 'v' });
              cluster.invoke('n2', 8, 'no-such-channel', 'write', null);
            },
          ],
          [
            () => [7, 8].every((id) => fixture.reply(id) !== undefined) && fixture.observed('n2', 'apply').length > 0,
            () => poll(2, true),
          ],
          [() => fixture.digests(2, 'anti-entropy').length === 2, () => fixture.endAt(0)],
        ]);
      },
    });
    // Real processes may come up in a different order than they were started.
    const ups = [...fixture.ups].sort((a, b) => (a.member < b.member ? -1 : 1));
    expect(ups.map(({ member, life, boot }) => [member, life, boot])).toEqual([
      ['n1', 1, 1],
      ['n2', 1, 1],
    ]);
    expect(ups[1]?.time).toBeGreaterThanOrEqual(100 * MS);
    expect(fixture.reply(7)?.outcome).toMatchObject({ type: 'ok' });
    expect(fixture.reply(8)?.outcome.type).toBe('fail');
    // A client's write is reported as applied no later than its response.
    const applied = fixture
      .observed('n1', 'apply')
      .find(({ observation }) => observation.kind === 'apply' && observation.operation === 7);
    expect(applied?.time).toBeLessThanOrEqual(fixture.reply(7)?.time ?? 0);
    // Equal states have equal digests. Views are included only on request.
    const [empty, full] = [fixture.digests(1, 'anti-entropy'), fixture.digests(2, 'anti-entropy')];
    expect([new Set(empty).size, new Set(full).size]).toEqual([1, 1]);
    expect(full[0]).not.toBe(empty[0]);
    for (const { round, view } of fixture.views) {
      if (round === 1) expect(view).toBeUndefined();
      else expect(JSON.stringify(view)).toContain('"k"');
    }
  });

  it('runs callbacks in time order, ties in scheduling order, and never early', async ({ expect }) => {
    const calls: string[] = [];
    let early = 0;
    await runScenario({
      plan: planOf([], FAST_GOSSIP),
      script(fixture) {
        fixture.at(40, (cluster) => {
          calls.push('c');
          cluster.at(0, () => calls.push('d'));
        });
        for (const call of ['a', 'b']) {
          fixture.at(20, (cluster) => {
            calls.push(call);
            if (cluster.now() < 20 * MS) early++;
          });
        }
        fixture.at(80, () => calls.push('e'));
        fixture.endAt(100);
      },
    });
    expect(calls.join('')).toBe('abcde');
    expect(early).toBe(0);
  });

  it('kills members, and recovers their journals only if they restart with state', async ({ expect }) => {
    const read = { key: 'k' };
    const fixture = await runScenario({
      plan: planOf(['n1'], FAST_GOSSIP),
      script(fixture) {
        fixture.startAll();
        fixture.sequence([
          [
            () => fixture.ups.length === 1,
            (cluster) => cluster.invoke('n1', 1, 'anti-entropy', 'write', { key: 'k', value: 'v' }),
          ],
          [() => fixture.reply(1) !== undefined, (cluster) => cluster.kill('n1')],
          [() => fixture.downs.length === 1, () => fixture.start(0, 'n1', 1, 2, true)],
          [() => fixture.ups.length === 2, (cluster) => cluster.invoke('n1', 2, 'anti-entropy', 'read', read)],
          [
            () => fixture.reply(2) !== undefined,
            (cluster) => {
              cluster.kill('n1');
              // The previous process may still be exiting.
              fixture.start(0, 'n1', 2, 1, false);
            },
          ],
          [() => fixture.ups.length === 3, (cluster) => cluster.invoke('n1', 3, 'anti-entropy', 'read', read)],
          [() => fixture.reply(3) !== undefined, () => fixture.endAt(0)],
        ]);
      },
    });
    expect(fixture.ups.map(({ life, boot }) => [life, boot])).toEqual([
      [1, 1],
      [1, 2],
      [2, 1],
    ]);
    expect(fixture.downs.map(({ life, expected }) => [life, expected])).toEqual([
      [1, true],
      [1, true],
      [2, true],
    ]);
    const order = fixture.events.filter((event) => event === 'up' || event === 'down');
    expect(order).toEqual(['up', 'down', 'up', 'down', 'up', 'down']);
    expect(fixture.reply(2)?.outcome).toMatchObject({ type: 'ok', value: { value: 'v' } });
    expect(fixture.reply(3)?.outcome).toMatchObject({ type: 'ok', value: { value: null } });
  });

  it('pauses a member, reports the pause once it has stopped, and resumes it', async ({ expect }) => {
    let resumedAt = Number.POSITIVE_INFINITY;
    const fixture = await runScenario({
      plan: planOf(PAIR, FAST_GOSSIP),
      script(fixture) {
        fixture.startAll();
        fixture.sequence([
          [() => fixture.ups.length === 2, (cluster) => cluster.pause('n1')],
          [
            () => fixture.pauses.length > 0,
            (cluster) => {
              cluster.invoke('n1', 1, 'anti-entropy', 'read', { key: 'k' });
              cluster.invoke('n2', 2, 'anti-entropy', 'read', { key: 'k' });
            },
          ],
          [
            () => fixture.reply(2) !== undefined,
            (cluster) => {
              // Long enough to detect a member that did not stop.
              fixture.at(cluster.now() / MS + 500, () => {
                resumedAt = cluster.now();
                cluster.resume('n1');
              });
            },
          ],
          [() => fixture.reply(1) !== undefined, () => fixture.endAt(0)],
        ]);
      },
    });
    expect(fixture.pauses.map(({ member }) => member)).toEqual(['n1']);
    expect(fixture.reply(1)?.time).toBeGreaterThanOrEqual(resumedAt);
    expect(fixture.reply(2)?.outcome.type).toBe('ok');
    expect(fixture.downs.every((down) => down.expected)).toBe(true);
    const pausedAt = fixture.pauses[0]?.time ?? Number.NaN;
    const trafficWhilePaused = fixture.trafficOf('n1').filter(({ time }) => time > pausedAt && time < resumedAt);
    expect(trafficWhilePaused).toEqual([]);
  });

  it('lets a member leave, keeps it up until it is stopped, and ignores later commands', async ({ expect }) => {
    const left = (fixture: ClusterFixture) =>
      fixture
        .observed('n1', 'status')
        .find(({ observation }) => observation.kind === 'status' && observation.status === 'left');
    let stoppedAt = Number.POSITIVE_INFINITY;
    const fixture = await runScenario({
      plan: planOf(['n1', 'n2', 'n3'], { swim: {} }),
      script(fixture) {
        fixture.startAll();
        fixture.sequence([
          [
            () => fixture.ups.length === 3,
            (cluster) => fixture.at(cluster.now() / MS + 1000, () => cluster.leave('n3')),
          ],
          [
            () => left(fixture) !== undefined,
            (cluster) => {
              stoppedAt = cluster.now();
              cluster.stop('n3');
            },
          ],
          [
            () => fixture.downs.length === 1,
            (cluster) => {
              cluster.invoke('n3', 1, 'swim', 'read', null);
              cluster.poll('n3', 1, true);
              for (const action of ['pause', 'resume', 'kill', 'stop', 'leave'] as const) cluster[action]('n3');
              fixture.at(cluster.now() / MS + 300, () => cluster.finish());
            },
          ],
        ]);
      },
    });
    expect(left(fixture)?.observation).toMatchObject({ subject: 'n3' });
    expect(fixture.downs).toMatchObject([{ member: 'n3', expected: true }]);
    expect(fixture.downs[0]?.time).toBeGreaterThanOrEqual(stoppedAt);
    expect(fixture.reply(1)).toBeUndefined();
    expect([...fixture.views, ...fixture.pauses]).toEqual([]);
    // No event is reported after the end.
    const before = fixture.events.length;
    await new Promise((resolve) => setImmediate(resolve));
    expect(fixture.events).toHaveLength(before);
    expect(fixture.latest).toBeLessThanOrEqual(fixture.endedAt);
  });
}
