/** Sends and receives the user events of one Serf agent. */
import type { Data, Outcome } from '../../../../impl/protocol.ts';
import { TOPIC } from '../shared/event-claims.ts';
import { withClient } from '../shared/poll-until.ts';
import type { SerfRpc } from './serf-rpc.ts';

export class SerfEvents {
  readonly #connect: () => SerfRpc;
  readonly #subscription: SerfRpc;

  constructor(connect: () => SerfRpc) {
    this.#connect = connect;
    this.#subscription = this.#connect();
  }

  /** Each event has its own connection, because a connection handles one call at a time. Coalescing would keep only the latest. */
  async publish(value: Data): Promise<Outcome> {
    const event = { Name: TOPIC, Payload: String(value), Coalesce: false };
    await withClient(this.#connect(), (rpc) => rpc.call('event', false, event));
    return { type: 'ok' };
  }

  subscribe(deliver: (value: Data) => void): Promise<void> {
    return this.#subscription.stream(`user:${TOPIC}`, (record) =>
      deliver(Buffer.from((record as { readonly Payload: string | null }).Payload ?? '').toString()),
    );
  }

  close(): void {
    this.#subscription.close();
  }
}
