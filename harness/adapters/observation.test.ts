import { expect, test } from 'vitest';
import type { AnyClient } from '../../domain/model/system.ts';
import { observationOf } from './observation.ts';

const members = { n1: 'alive' } as const;
const observe = async (client: AnyClient) => observationOf(client, await client.view());
const inner: AnyClient = { view: async () => ({ members, roles: ['leader'], serves: true }), close: () => undefined };

test('a value, properties and getters give the same observation', async () => {
  class Stateful {
    roles: string[] = [];
    readonly #serves = true;
    readonly close = inner.close;
    get serves() {
      return this.#serves;
    }
    async view() {
      this.roles = ['leader'];
      return members;
    }
  }
  for (const client of [inner, new Stateful()])
    expect(await observe(client)).toEqual({ members, roles: ['leader'], serves: true });
});

test('a member may have the name of a field', async () => {
  const view = { members: 'alive', roles: 'dead' } as const;
  expect(observationOf(inner, view)).toEqual({ members: view });
  expect(observationOf(inner, { members: view })).toEqual({ members: view });
});

test('a wrapper passes the observation on, and overrides it with its properties', async () => {
  const wrapper = { ...inner, view: () => inner.view(), serves: false };
  expect(await observe(wrapper)).toEqual({ members, roles: ['leader'], serves: false });
});
