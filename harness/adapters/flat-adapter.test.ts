import { expect, test } from 'vitest';
import { UserError } from '../../util/errors.ts';
import { exportAdapter } from '../library/adapter-bridge.ts';
import { completeAdapter } from './custom-adapter.ts';
import { withOverrides } from './flat-adapter.ts';

const core = { name: 'mine', program: 'mine', command: () => ({ args: [] }), connect: () => ({}) };
const complete = (fields: object) => completeAdapter(Object.freeze({ ...core, ...fields }), 'mine.mjs');

test('both forms give the same system, also in the worker of the library', () => {
  const parts = {
    guarantees: { isLinearizable: true },
    lifecycle: { startMs: 5 },
    formation: { join: async () => undefined },
    reporting: { summary: 'a store' },
  };
  const [named, flat] = [parts, Object.assign({}, ...Object.values(parts))].map((fields) => {
    const { data, functions, port } = exportAdapter(complete({ workloads: ['register'], ...fields }));
    port.close();
    return { data, functions };
  });
  expect(named).toEqual(flat);
  expect(named?.data).toMatchObject({ startMs: 5, summary: 'a store' });
});

test('a capability may be an instance, whose getters and methods keep their this', async () => {
  class Formation {
    readonly port = 7000;
    #discovery = 'seeds';
    get discovery() {
      return this.#discovery;
    }
    async reunite() {
      this.#discovery = 'none';
      return `MEET ${this.port}`;
    }
  }
  const system = complete({ formation: new Formation() });
  expect([system.discovery, await system.reunite?.([]), system.discovery]).toEqual(['seeds', 'MEET 7000', 'none']);
  expect(withOverrides(system, { discovery: 'name' }).discovery).toBe('name');
});

test("a flat adapter may keep its own data under a capability's name", () => {
  const own = { configuration: { name: 'x', port: 1 }, formation: ['n1'], lifecycle: new Map(), reporting: false };
  const system = complete(own);
  expect(system).toMatchObject(own);
  expect(system.join).toBeUndefined();
});

test.each([
  [{ startMs: 1, lifecycle: { startMs: 1 } }, /lifecycle\.startMs/],
  [{ lifecycle: { stopSignl: 'SIGINT' } }, /stopSignl.*stopSignal\?/],
  [{ lifecycle: { startMs: 1, patience: 2 } }, /patience/],
  [{ lifecycle: { memberRoles: {} } }, /memberRoles.*administration/],
  [{ guarantees: { bounds: () => ({}) } }, /bounds.*top level/],
])('%j is refused', (fields, named) => {
  expect(() => complete(fields)).toThrow(UserError);
  expect(() => complete(fields)).toThrow(named);
});
