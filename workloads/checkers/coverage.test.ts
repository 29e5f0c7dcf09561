/** Which broadcasts `coverage` samples. delivery.test.ts tests its statistics. */
import { expect, it } from 'vitest';
import { claim, MEMBERS } from '../../harness/facts/history.testkit.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import { createDeliveryChecker } from './delivery.ts';
import { loss, outcomeOf, Scenario } from './scenario.testkit.ts';

/** The claim allows no miss, and a broadcast is due after 100 ms. */
class Broadcasts extends Scenario {
  #sequence = 0;

  constructor(...faults: PlannedFault[]) {
    super({
      channels: [{ name: 'r', role: 'dissemination', claims: [claim('coverage')], bounds: { deliveryMs: 100 } }],
      faults,
    });
  }

  send(atMs: number, receivers: readonly string[] = MEMBERS): this {
    const sequence = this.#sequence++;
    const op = this.invoke(atMs, 'n1', 'broadcast', 'r', 'broadcast', sequence);
    this.observe(atMs, 'n1', 'r', { kind: 'broadcast', operation: op, sequence });
    this.complete(atMs, op, 'ok', { origin: 'n1', life: 1, sequence });
    for (const member of receivers)
      this.observe(atMs + 10, member, 'r', { kind: 'deliver', origin: 'n1', originLife: 1, sequence, value: sequence });
    return this;
  }

  get coverage() {
    return this.finish().property(createDeliveryChecker, 'coverage');
  }
}

it.each([
  [1899, 'fault-free', 0, 0],
  [1900, 'not-applicable', 1, 0],
  [2999, 'not-applicable', 1, 0],
  [9000, 'fault-free', 0, 0],
  [19_900, 'fault-free', 0, 0],
  [19_901, 'not-applicable', 0, 1],
])('with heavy loss from 2 to 3 s, a broadcast that is lost at %i ms is %s', (atMs, expected, touched, unfinished) => {
  const { coverage } = new Broadcasts(loss(2000, 3000)).send(atMs, ['n1']);
  expect(outcomeOf(coverage)).toBe(expected);
  expect(coverage.details).toMatchObject({
    touched,
    touchedPairs: 3 * touched,
    touchedMissed: 2 * touched,
    unfinished,
  });
});

it('counts missed pairs, caps the residue of a broadcast at 1, and cites the worst', () => {
  const { coverage } = new Broadcasts().send(1000, ['n1', 'n2']).send(2000, []).send(3000).send(3010);
  expect(coverage).toMatchObject({
    judged: 4,
    violations: 2,
    details: { pairs: 8, missed: 3, residue: 3 / 8, overlap: 2 },
  });
  expect(coverage.witness?.summary).toContain('sent at 2.000 s');
});

it.each([
  [0.01, 0, 'valid'],
  [0.01, 1, 'valid'],
  [0.01, 5, 'unknown'],
  [0.01, 20, 'during-fault'],
  [0.11, 20, 'not-applicable'],
])('under loss of %d, with %i of 20 broadcasts lost: %s', (probability, lost, expected) => {
  const run = new Broadcasts(loss(0, 9000, probability));
  for (let index = 0; index < 20; index++) run.send(1000 + 200 * index, index < lost ? ['n1'] : MEMBERS);
  expect(outcomeOf(run.coverage)).toBe(expected);
});
