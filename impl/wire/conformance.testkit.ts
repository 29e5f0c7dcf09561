/** The conformance tests for every protocol's message decoder. */
import { encode, decode as unpack } from '@msgpack/msgpack';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { ProtocolCluster } from '../protocol.testkit.ts';
import { type Data, type Protocol, settingsOf } from '../protocol.ts';

export interface Decoding<Message> {
  readonly decode: (raw: unknown) => Message | undefined;
  readonly kindOf: (message: Message) => string;
  /** At least one message of every kind. */
  readonly good: readonly Message[];
  /** Malformed inputs, each with a description. */
  readonly bad: readonly (readonly [why: string, raw: unknown])[];
}

export function decodingConformance<Message>({ decode, kindOf, good, bad }: Decoding<Message>): void {
  it('accepts every kind of message after an encoding round trip', () => {
    for (const message of good) {
      expect(decode(unpack(encode(message)))).toEqual(message);
      expect(kindOf(message)).toMatch(/^[a-z0-9-]+$/);
    }
  });

  it.each(bad)('rejects %s', (_, raw) => {
    expect(decode(raw)).toBeUndefined();
  });

  it('never throws, for any input', async () => {
    await fc.assert(
      fc.property(
        fc.anything({ withNullPrototype: true, withBigInt: true, withDate: true }),
        (raw) => decode(raw) === undefined,
      ),
      { numRuns: 3000 },
    );
  });
}

export interface FuzzOptions<State, Message, View extends Data, Settings> {
  readonly protocol: Protocol<State, Message, View, Settings>;
  /** Overrides of the quick settings. */
  readonly settings?: Partial<Settings>;
  /** Inputs that two peers send to the member under test. Some must be valid messages. */
  readonly messages: fc.Arbitrary<unknown>;
  /** Maximum time that the cluster runs before the inputs arrive; `afterMs` is how long it runs afterwards. */
  readonly beforeMs: number;
  readonly afterMs: number;
  readonly runs: number;
  /** More than this many inputs must pass `decode`. */
  readonly minAccepted: number;
}

/** Fuzzes a member: no accepted message may make it throw or send a message that `decode` rejects. */
export async function expectSurvivesFuzzing<State, Message, View extends Data, Settings>(
  options: FuzzOptions<State, Message, View, Settings>,
): Promise<void> {
  const { protocol, beforeMs, afterMs } = options;
  const settings = { ...settingsOf(protocol.settings, 'quick'), ...options.settings };
  const batch = fc.array(fc.tuple(fc.constantFrom('n2', 'n3'), options.messages), { minLength: 1, maxLength: 20 });
  let accepted = 0;
  await fc.assert(
    fc.property(batch, fc.nat(beforeMs), (messages, waitMs) => {
      const cluster = new ProtocolCluster({ names: ['n1', 'n2', 'n3'], channels: [{ protocol, settings }] });
      cluster.startAll();
      cluster.run(waitMs);
      for (const [sender, raw] of messages) {
        if (protocol.decode(raw) !== undefined) accepted++;
        cluster.inject('n1', sender, 1, raw);
      }
      cluster.run(afterMs);
      cluster.view('n1');
    }),
    { numRuns: options.runs },
  );
  expect(accepted).toBeGreaterThan(options.minAccepted);
}

/** Generates messages from `good` with up to two of `fields` replaced by `values`. */
export function mutated(good: readonly object[], fields: readonly string[], values: fc.Arbitrary<unknown>) {
  const changes = fc.array(fc.tuple(fc.constantFrom(...fields), values), { maxLength: 2 });
  return fc
    .tuple(fc.constantFrom(...good), changes)
    .map(([message, changed]) => ({ ...message, ...Object.fromEntries(changed) }));
}
