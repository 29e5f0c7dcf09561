/** `--message-size` on protocols in the simulator, from the request to the verdict. */
import { expect, it } from 'vitest';
import type { HistoryLine } from '../../../domain/model/history.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { carriedValue, SIZED_WORKLOADS } from '../../../domain/model/plans/message-size.ts';
import { MAX_VALUE_BYTES } from '../../../impl/primitives/datagram-groups.ts';
import type { AnyProtocol, Data } from '../../../impl/protocol.ts';
import { protocols } from '../../../impl/registry.ts';
import { mapTexts } from '../../../util/map-texts.ts';
import type { PlanRequest } from '../../plan/plan-request.ts';
import { type FaultFlags, failuresOf, planOf, propertyOf, runOnSim } from './scenario.testkit.ts';

const planWith = (name: string, options: Partial<PlanRequest> = {}, faults: FaultFlags = {}): Plan =>
  planOf('size', faults, { protocols: [name], nodes: 4, timeMs: 6000, messageBytes: 1000, ...options });

function record(plan: Plan) {
  const lines: HistoryLine[] = [];
  const { properties } = runOnSim(plan, { record: (line) => lines.push(line) });
  const traffic = lines.filter((line) => line.type === 'traffic');
  return { properties, lines, traffic, length: JSON.stringify(lines).length };
}

/** Returns the protocol with an operation's argument changed before it is handled. */
function changing(name: string, change: (value: Data) => Data): Record<string, AnyProtocol> {
  const real = protocols.get(name) as AnyProtocol;
  const handle: AnyProtocol['handle'] = (state, event, ctx) =>
    real.handle(state, event.type === 'operation' ? { ...event, value: change(event.value) } : event, ctx);
  return { [name]: { ...real, handle } };
}

it('the suite carries 1 kB under faults, in a history of about the same length', () => {
  const [small, large] = [undefined, 1000].map((messageBytes) =>
    record(planOf('size', { partition: true, kill: true }, { nodes: 5, timeMs: 10_000, messageBytes })),
  );
  expect(failuresOf(large?.properties ?? [])).toEqual([]);
  expect(large?.length).toBeLessThan(1.2 * (small?.length ?? 0));
  expect(JSON.stringify(large?.lines)).not.toContain('"v.');
});

it('bandwidth counts the bytes of each value', () => {
  const [small = 0, large = 0] = [100, 1000].map((messageBytes) => {
    const { traffic } = record(planWith('textbook/broadcast', { messageBytes }));
    return traffic.flatMap(({ sent }) => Object.values(sent)).reduce((sum, [, bytes]) => sum + bytes, 0);
  });
  const { traffic } = record(planWith('textbook/broadcast'));
  const messages = traffic.flatMap(({ sent }) => Object.values(sent)).reduce((sum, [count]) => sum + count, 0);
  // Each message has one value, whose MessagePack header grows by a byte.
  expect(messages).toBeGreaterThan(0);
  expect(large - small).toBe(messages * 901);
});

const SIZED = [...protocols.values()].filter(({ workloads }) =>
  workloads.some((name) => SIZED_WORKLOADS.includes(name)),
);

it.for(SIZED)('$name carries the largest size that it declares, between members with long names', (protocol) => {
  const { name, settings, messageLimit } = protocol;
  expect(messageLimit).toBeDefined();
  const names = ['a', 'b', 'c', 'd'].map((letter) => letter.repeat(32));
  const overrides = 'signed' in settings ? [{ protocol: name, key: 'signed', text: 'true' }] : [];
  const run = record(planWith(name, { messageBytes: MAX_VALUE_BYTES, names, overrides, timeMs: 3000 }));
  expect(run.lines.filter(({ type }) => type === 'fail')).toEqual([]);
  expect(run.traffic.flatMap(({ dropped }) => Object.keys(dropped))).toEqual([]);
  if (!name.startsWith('textbook/')) expect(failuresOf(run.properties)).toEqual([]);
});

const DAMAGES = {
  'truncated to 999 of 1000': (text: string) => text.slice(0, -1),
  'altered at byte 501 of 1000': (text: string) => `${text.slice(0, 500)}!${text.slice(501)}`,
};

for (const [name, property] of Object.entries({
  rumor: 'delivery',
  bracha: 'broadcast-safety',
  push: 'phantom-values',
}))
  it.for(Object.entries(DAMAGES))(`${name} violates ${property} with values %s`, ([description, damage]) => {
    const swap = changing(name, (value) => mapTexts(value, (text) => (text.length === 1000 ? damage(text) : text)));
    const result = propertyOf(runOnSim(planWith(name), { swap }).properties, property);
    expect(result.verdict).toBe('invalid');
    expect(JSON.stringify(result.witness)).toContain(description);
  });

it.for([
  ['rumor', 'delivery'],
  ['anti-entropy', 'phantom-values'],
] as const)('a Byzantine member of %s can corrupt the largest value', ([name, property]) => {
  const plan = planWith(name, { messageBytes: MAX_VALUE_BYTES }, { byzantine: '1:corrupt' });
  expect(propertyOf(runOnSim(plan).properties, property).violations).toBeGreaterThan(0);
});

it.for([
  ['rumor', 'delivery'],
  ['rumor', 'coverage'],
  ['bracha', 'broadcast-safety'],
  ['push', 'lost-writes'],
] as const)('a plan of %s with literal values has a result for %s, or the error as the reason', ([name, property]) => {
  const plan = planWith(name, { messageBytes: undefined, ratePerSecond: 2 });
  const [fitting, tooLarge] = [1000, 2000].map((length) => {
    const operations = plan.operations.map((operation) => ({
      ...operation,
      value: mapTexts(operation.value, (text) => (text === carriedValue(operation) ? text.padEnd(length, 'x') : text)),
    }));
    return propertyOf(runOnSim({ ...plan, operations }).properties, property);
  });
  expect(fitting?.verdict).toBe('valid');
  expect(tooLarge).toMatchObject({ verdict: 'unknown', reason: expect.stringMatching(/at most 102\d bytes/) });
});
