/** The measured offset of a remote clock is within its stated uncertainty for any network delays. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { EngineClocks } from '../docker/hosts/engine-clocks.ts';
import { compareClocks, type HostClockReading, isOtherClock } from './clock-comparison.ts';

/**
 * Fakes a local clock and a remote one that is `aheadNs` ahead. `trips` gives each round trip's [request, response]
 * delay in µs.
 */
function fakeClocks(aheadNs: bigint, trips: readonly (readonly [number, number])[]) {
  let now = 5_000_000_000n;
  let trip = 0;
  return {
    local: (): HostClockReading => ({ monotonicNs: now, wallMs: Number(now) / 1e6 }),
    remote: async (): Promise<HostClockReading> => {
      const [out = 0, back = 0] = trips[trip++ % trips.length] ?? [];
      now += BigInt(out) * 1000n;
      const reading = { monotonicNs: now + aheadNs, wallMs: Number(now + aheadNs) / 1e6 };
      now += BigInt(back) * 1000n;
      return reading;
    },
  };
}

test('the offset error never exceeds the uncertainty, which is half the shortest round trip', async () => {
  const delays = fc.tuple(fc.nat(200_000), fc.nat(200_000));
  await fc.assert(
    fc.property(
      fc.bigInt(-(10n ** 15n), 10n ** 15n),
      fc.array(delays, { minLength: 1, maxLength: 20 }),
      async (ahead, trips) => {
        const { local, remote } = fakeClocks(ahead, trips);
        const measured = await compareClocks(remote, local, trips.length);
        const errorMs = Math.abs(Number(measured.monotonicNs - ahead)) / 1e6;
        expect(errorMs).toBeLessThanOrEqual(measured.uncertaintyMs + 1e-6);
        expect(measured.uncertaintyMs).toBeCloseTo(Math.min(...trips.map(([out, back]) => out + back)) / 2000, 6);
      },
    ),
  );
});

test('drift shows in a later comparison, while members keep the offset measured first', async () => {
  const measured = [1_000_000n, 1_700_000n].map((monotonicNs) => ({ monotonicNs, wallMs: 1, uncertaintyMs: 0.2 }));
  const compare = async () => measured.shift() ?? Promise.reject(new Error('it has ended'));
  const clocks = await EngineClocks.start([{ host: 'a', members: ['n1'], compare }]);
  expect(clocks.latest).toEqual([{ host: 'a', members: ['n1'], errorMs: 0, uncertaintyMs: 0.2 }]);
  await clocks.compare();
  expect(clocks.latest[0]).toMatchObject({ errorMs: 0.7 });
  expect(clocks.offsetOf('n1').monotonicNs).toBe(1_000_000n);
  // A host that no longer responds keeps its previous result.
  await clocks.compare();
  expect(clocks.latest[0]).toMatchObject({ errorMs: 0.7 });
});

test.each([0, 0.05, 3, -3, 30, -30, 120])(
  'a clock that is %d s ahead counts as another one, unless that is 0',
  async (aheadS) => {
    let nowNs = 1_000_000_000_000n;
    const read = (offsetS: number): HostClockReading => {
      nowNs += offsetS === 0 ? 100_000n : 2_000_000n;
      return { monotonicNs: nowNs + BigInt(offsetS * 1e9), wallMs: 0 };
    };
    expect(
      isOtherClock(
        await compareClocks(
          async () => read(aheadS),
          () => read(0),
        ),
      ),
    ).toBe(aheadS !== 0);
  },
);
