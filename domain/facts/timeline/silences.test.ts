import { describe, expect, it } from 'vitest';
import { fold, MS, type Scenario, span, TimelineFixture } from './timeline.testkit.ts';

describe('silences', () => {
  const stoppedResponding = { life: 1, since: 200 * MS, wasUp: true };

  it.each<[string, Scenario, object]>([
    ['a process that stopped responding', (test) => test.unresponsive(200), stoppedResponding],
    [
      'a new process',
      (test) => test.event(100, 'crash').process(200, 'start'),
      { life: 1, since: 200 * MS, wasUp: false },
    ],
    ['a silent process that is paused', (test) => test.unresponsive(200).event(300, 'pause'), stoppedResponding],
    [
      'a silent process that is stopped with the run',
      (test) => test.unresponsive(200).phase(201, 'final').event(300, 'stop'),
      stoppedResponding,
    ],
  ])('include %s', (_, scenario, silence) => {
    expect([...fold(scenario(new TimelineFixture())).silences]).toEqual([['n1', silence]]);
  });

  it.each<[string, Scenario]>([
    ['responds again', (test) => test.unresponsive(200).process(300, 'responsive')],
    ['comes up', (test) => test.event(100, 'crash').process(200, 'start').event(300, 'up')],
    ['crashes', (test) => test.unresponsive(200).phase(280, 'final').event(300, 'crash')],
    ['had already exited', (test) => test.event(220, 'crash').unresponsive(200)],
    ['stops before the final reads', (test) => test.unresponsive(200).event(300, 'stop')],
    ['responded until the final reads', (test) => test.phase(200, 'final').unresponsive(200).event(300, 'stop')],
  ])('exclude a process that %s', (_, scenario) => {
    expect([...fold(scenario(new TimelineFixture())).silences]).toEqual([]);
  });

  it.each<[string, Scenario, object[]]>([
    ['from their start', (test) => test.unresponsive(200), [span(200, 900)]],
    [
      'from the end of a real pause',
      (test) => test.unresponsive(200).pauses(300, 400),
      [span(300, 400), span(400, 900)],
    ],
    ['unless a real pause lasts as long', (test) => test.unresponsive(200).pauses(300, 900), [span(300, 900)]],
    ['unless the process was never up', (test) => test.event(100, 'crash').process(200, 'start'), []],
  ])('that last until the end count as pauses %s', (_, scenario, pauses) => {
    expect(fold(scenario(new TimelineFixture()).end(900)).uptimes.get('n1')?.[0]?.pauses).toEqual(pauses);
  });
});
