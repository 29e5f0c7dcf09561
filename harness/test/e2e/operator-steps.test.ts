/** Operator steps on protocols in the simulator, from the flag to the verdict. */
import { describe, expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { akka } from '../../../impl/akka/akka.ts';
import type { AnyProtocol } from '../../../impl/protocol.ts';
import { operator } from '../../../nemesis/operator.ts';
import { failuresOf, planOf, propertyOf, runOnSim } from './scenario.testkit.ts';

function planWith(text: string): Plan {
  const faults = [{ nemesis: operator, argument: operator.parse(text) }];
  return planOf('steps', {}, { protocols: ['akka'], nodes: 4, timeMs: 10_000, faults });
}

const effectWith = (text: string, protocol: AnyProtocol) =>
  propertyOf(runOnSim(planWith(text), { swap: { akka: protocol }, useSwappedClaims: true }).properties, 'fault-effect');

describe('--operator', () => {
  it('plans stages in turn and races together, with shared targets', () => {
    const group = 'group-1';
    expect(planWith('sigterm at n1 + down:2 then down at n3').faults).toMatchObject([
      { type: 'restart', targets: ['n1'], atMs: 7000, untilMs: 7500 },
      { type: 'operator', targets: ['n3'], atMs: 7000, untilMs: 7500, abortAfter: 2, group },
      { type: 'operator', targets: ['n3'], atMs: 7500, untilMs: 8000, group },
    ]);
    const targets = planWith('down then down at n2 + sigterm at n1 then down').faults.map((fault) => fault.targets);
    expect(targets).toEqual([['n2'], ['n2'], ['n1'], ['n1']]);
    expect(planWith('down at n2').faults).toEqual([
      { id: 'operator-1', type: 'operator', step: 'down', targets: ['n2'], atMs: 7000, untilMs: 8000 },
    ]);
  });

  it.each(['down +', 'down then', 'down:0', 'down:x', 'sigterm:1', 'down at', 'up', 'constructor'])(
    'refuses %s',
    (text) => {
      expect(() => planWith(text)).toThrow(/^--operator /);
    },
  );
});

describe("akka's step down", () => {
  it('removes a running member, which rejoins', () => {
    const statuses: string[] = [];
    const { properties } = runOnSim(planWith('down + down at n4'), {
      record: (line) => {
        if (line.type === 'observe' && line.kind === 'status' && line.member === 'n2' && line.subject === 'n4')
          statuses.push(line.status);
      },
    });
    expect(statuses).toEqual(['alive', 'dead', 'alive']);
    expect(failuresOf(properties)).toEqual([]);
  });

  it('does not count if the protocol acknowledges it and does nothing', () => {
    const idle: AnyProtocol = {
      ...akka,
      handle: (state, event, ctx) =>
        event.type === 'operation' && event.f === 'down'
          ? ctx.reply(event.id, { type: 'ok' })
          : akka.handle(state, event, ctx),
    };
    const { verdict, reason } = effectWith('down at n4', idle);
    expect([verdict, reason]).toEqual(['unknown', expect.stringContaining('accepted, but n1 did not mark n4 dead')]);
  });

  it('can be aborted only if it has further commands', () => {
    const toAll: AnyProtocol = { ...akka, operatorSteps: { down: { summary: '', sentTo: 'peers', marks: 'dead' } } };
    expect(effectWith('down:2 at n4', toAll).verdict).toBe('valid');
    expect(effectWith('down:3 at n4', toAll).reason).toContain('it completed after 3 commands');
  });
});
