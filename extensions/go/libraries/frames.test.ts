import { expect, it } from 'vitest';
import { encodeUint, eventFrame, FrameReader, frameOf, KIND } from './frames.ts';

it('reassembles frames from chunks of any size', () => {
  const all = Buffer.concat([
    frameOf(KIND.packet, encodeUint(3, 2), Buffer.from('ping')),
    frameOf(KIND.closed, encodeUint(2 ** 31, 4)),
    eventFrame({ leave: true }),
  ]);
  for (const size of [1, 3, 7, 100]) {
    const reader = new FrameReader();
    const frames = [];
    for (let at = 0; at < all.length; at += size) frames.push(...reader.push(all.subarray(at, at + size)));
    expect(frames.map(({ kind, content }) => [kind, content.toString('latin1')])).toEqual([
      [KIND.packet, '\u0003\u0000ping'],
      [KIND.closed, '\u0000\u0000\u0000\u0080'],
      [KIND.event, '{"leave":true}'],
    ]);
  }
});
