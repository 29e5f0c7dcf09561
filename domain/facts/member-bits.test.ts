import { describe, expect, it } from 'vitest';
import { split } from '../../util/rng.ts';
import { MemberBits } from './member-bits.ts';

describe('MemberBits', () => {
  it('behaves like a Set as it grows, with more than eight members', () => {
    const random = split('bits');
    const bits = new MemberBits(19);
    let model = new Set<string>();
    /** Mismatches are collected because an `expect` per step would take a hundred times as long. */
    const mismatches: string[] = [];
    for (let step = 0; step < 20_000; step++) {
      const item = random.int(3000);
      const member = random.int(19);
      const key = `${item} ${member}`;
      if (bits.has(item, member) !== model.has(key)) mismatches.push(`has ${key} in step ${step}`);
      if (bits.set(item, member) === model.has(key)) mismatches.push(`set ${key} in step ${step}`);
      model.add(key);
      if (step % 5000 === 4999) {
        bits.clearMember(member);
        model = new Set([...model].filter((entry) => !entry.endsWith(` ${member}`)));
      }
    }
    expect(mismatches).toEqual([]);
  });

  it.each([63, 64, 128])('keeps its bits when item %d is set', (item) => {
    const bits = new MemberBits(8);
    bits.set(2, 5);
    expect([bits.set(item, 3), bits.set(item, 3)]).toEqual([true, false]);
    expect([bits.has(2, 5), bits.has(item, 3), bits.has(item, 5)]).toEqual([true, true, false]);
  });
});
