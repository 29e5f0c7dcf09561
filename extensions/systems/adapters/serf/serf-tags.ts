/** The `register` workload on Serf: a key is a tag of the member that writes it. */
import type { Data, Outcome } from '../../../../impl/protocol.ts';
import { withClient } from '../shared/poll-until.ts';
import type { SerfRpc } from './serf-rpc.ts';

interface Tagged {
  readonly Status: string;
  readonly Tags?: { readonly [name: string]: string } | null;
}

export class SerfTags {
  readonly #connect: () => SerfRpc;
  readonly #reader: SerfRpc;
  #lastRead: Promise<unknown> = Promise.resolve();

  constructor(connect: () => SerfRpc) {
    this.#connect = connect;
    this.#reader = connect();
  }

  async operate(f: string, argument: Data): Promise<Outcome> {
    const { key, value } = argument as { readonly key: string; readonly value?: string };
    if (f === 'read') return { type: 'ok', value: { value: await this.#read(key) } };
    // An agent responds only once it has gossiped the change, so each has a connection of its own.
    const change = f === 'write' ? { Tags: { [key]: value } } : { DeleteTags: [key] };
    await withClient(this.#connect(), (rpc) => rpc.call('tags', false, change));
    return { type: 'ok' };
  }

  async #read(key: string): Promise<string | null> {
    const read = this.#lastRead.then(() => this.#reader.call('members', true));
    this.#lastRead = read.catch(() => undefined);
    const { Members: members } = (await read) as { readonly Members: readonly Tagged[] };
    return members.find(({ Status, Tags }) => Status === 'alive' && Tags?.[key] !== undefined)?.Tags?.[key] ?? null;
  }

  close(): void {
    this.#reader.close();
  }
}
