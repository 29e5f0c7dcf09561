import { expect, it } from 'vitest';
import type { AnyClient, MemberView } from '../../../domain/model/system.ts';
import { PROBE_VALUE } from '../../../impl/member/dry-run.ts';
import type { Data, Outcome } from '../../../impl/protocol.ts';
import { preloadValueOf } from './preload.ts';
import { withSizedValues } from './sized-client.ts';

class Store implements AnyClient {
  readonly #values = new Map<string, string>([['preload0', preloadValueOf('preload0')]]);
  readonly published: string[] = [];
  roles: readonly string[] = [];
  deliver: (value: Data) => void = () => undefined;

  async view(): Promise<MemberView> {
    this.roles = [`${this.#values.size} keys`];
    return {};
  }

  async operate(f: string, argument: Data): Promise<Outcome> {
    const { key, value } = argument as { key: string; value: string };
    if (key === 'full') throw new Error(`no room for ${value} here`);
    if (f === 'write') this.#values.set(key, value);
    if (f === 'broadcast') this.published.push(argument as string);
    return { type: 'ok', value: { value: this.#values.get(key) ?? null } };
  }

  deliveries = async (): Promise<Data[]> => this.published;
  onDelivery = (deliver: (value: Data) => void): unknown => (this.deliver = deliver);
  close(): void {}
}

async function read(client: AnyClient, key: string): Promise<Data> {
  const outcome = await client.operate?.('read', { key });
  return (outcome as unknown as { value: { value: Data } }).value.value;
}

it('adds nothing without a size', () => {
  const store = new Store();
  expect(withSizedValues(store, undefined)).toBe(store);
});

it('writes large values and reads short ones, but leaves probes and preloaded keys alone', async () => {
  const store = new Store();
  const client = withSizedValues(store, 512);
  await client.operate?.('write', { key: 'k', value: 'n1#0' });
  await client.operate?.('write', { key: 'probe0', value: PROBE_VALUE });
  expect(await read(store, 'k')).toHaveLength(512);
  expect(await read(store, 'probe0')).toBe(PROBE_VALUE);
  const found = await Promise.all(['k', 'probe0', 'preload0', 'missing'].map((key) => read(client, key)));
  expect(found).toEqual(['n1#0', PROBE_VALUE, preloadValueOf('preload0'), null]);
});

it('shortens what is polled, and what a subscriber gets as text or as bytes', async () => {
  const store = new Store();
  const client = withSizedValues(store, 1000);
  await client.operate?.('broadcast', 'n1:0');
  const [value = ''] = store.published;
  expect(value).toHaveLength(1000);
  expect(await client.deliveries?.()).toEqual(['n1:0']);
  const delivered: Data[] = [];
  client.onDelivery?.((one) => delivered.push(one));
  for (const one of [value, Buffer.from(value), value.slice(0, 512)]) store.deliver(one as Data);
  expect(delivered).toEqual(['n1:0', 'n1:0', 'n1:0 truncated to 512 of 1000 bytes']);
});

it('keeps a value out of an error', async () => {
  const write = withSizedValues(new Store(), 1000).operate?.('write', { key: 'full', value: 'n1#0' });
  await expect(write).rejects.toThrow('no room for v.n1#0.... here');
});

it('has the fields and methods of the client, and no others', async () => {
  const client = withSizedValues(new Store(), 1000);
  await client.view();
  expect(client.roles).toEqual(['1 keys']);
  expect(withSizedValues({ view: async () => ({}), close() {} }, 1000).onDelivery).toBeUndefined();
});

it.each([
  [true, 256],
  [false, 300_000],
])('caps the values of the warm-up (%s), and never those of the workload', async (capsWarmUp, warmUpBytes) => {
  const sent: string[] = [];
  const echo = {
    operate: async (_: string, value: string) => void sent.push(value),
    deliveries: async () => sent,
  };
  const client = withSizedValues(echo as never, 300_000, capsWarmUp);
  for (const value of ['warm-up-n1:0', 'n1:1']) await client.operate?.('broadcast', value);
  expect(sent.map(({ length }) => length)).toEqual([warmUpBytes, 300_000]);
  expect(await client.deliveries?.()).toEqual(['warm-up-n1:0', 'n1:1']);
});
