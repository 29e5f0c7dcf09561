import { expect, test } from 'vitest';
import { protocolColour, seriesStyles } from './series-style.ts';

const PROTOCOLS = ['swim', 'swim-2', 'rumor'];

test('a protocol has its colour whatever else a chart shows, and no two lines look alike', () => {
  for (const keys of [
    ['rumor.push', 'swim-2.ping', 'rumor.pull', 'swim.ack'],
    ['operation_ms', 'swim/merge_ms', 'swim/detection_ms', 'rumor/delivery_ms', 'convergence_ms'],
  ]) {
    const styles = keys.map(seriesStyles(keys, PROTOCOLS));
    const owners = styles.map(({ colour }) => PROTOCOLS.find((name) => protocolColour(name, PROTOCOLS) === colour));
    expect(owners).toEqual(keys.map((key) => /^(.*)[./]/.exec(key)?.[1]));
    expect(new Set(styles.map((style) => JSON.stringify(style))).size).toBe(keys.length);
  }
});
