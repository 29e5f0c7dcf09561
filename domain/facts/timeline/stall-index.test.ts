import { expect, it } from 'vitest';
import { split } from '../../../util/rng.ts';
import { type Stall, StallIndex } from './stall-index.ts';

const MS = 1e6;

it('answers like a scan of all stalls, whatever the order in which they are added and read', () => {
  const random = split('stall index');
  const upTo = (ms: number): number => 10 * Math.floor((random.next() * ms) / 10);
  const aftermath = ({ lostMs }: Stall): number => lostMs * MS;
  const [index, all] = [new StallIndex(aftermath), [] as Stall[]];
  for (let count = 0; count < 200; count++) {
    const start = upTo(5000) * MS;
    const stall = { who: 'n1', from: start, until: start + upTo(300) * MS, lostMs: upTo(200) };
    index.add(stall);
    all.push(stall);
    const from = upTo(5000) * MS;
    const until = from + upTo(count % 2 === 0 ? 100 : 5000) * MS;
    const overlapOf = (one: Stall): number => Math.max(0, Math.min(until, one.until) - Math.max(from, one.from));
    const touching = all.filter((one) => one.from <= until && one.until + aftermath(one) >= from);
    expect(index.lost(from, until)).toBe(all.reduce((sum, one) => sum + Math.min(one.lostMs * MS, overlapOf(one)), 0));
    expect(index.during(from, until, aftermath)).toEqual(touching.sort((a, b) => a.from - b.from));
  }
});
