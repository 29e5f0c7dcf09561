import { describe, expect, it } from 'vitest';
import { fold, LOSS, span, TimelineFixture } from './timeline.testkit.ts';

describe('fault windows', () => {
  it('ignore a repeated start or end of a fault, and open a new window if it starts again', () => {
    const test = new TimelineFixture()
      .starts(100, LOSS)
      .starts(150, LOSS)
      .ends(200, LOSS)
      .ends(250, LOSS)
      .starts(300, LOSS);
    expect(fold(test).faults).toEqual([
      { id: 'loss', kind: 'loss', ...span(100, 200) },
      { id: 'loss', kind: 'loss', ...span(300, Infinity) },
    ]);
  });
});
