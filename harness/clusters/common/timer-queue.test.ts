import { describe, expect, it } from 'vitest';
import { split } from '../../../util/rng.ts';
import { TimerQueue } from './timer-queue.ts';

const origin = process.hrtime.bigint();
const now = (): number => Number(process.hrtime.bigint() - origin);

describe('TimerQueue', () => {
  it('fires in time order, ties in insertion order, and never early', async () => {
    const timers = new TimerQueue(now);
    const random = split('alarms', 'times');
    const start = now();
    const due: { time: number; order: number }[] = [];
    const calls: { time: number; order: number; called: number }[] = [];
    await new Promise<void>((resolve) => {
      for (let order = 0; order < 2000; order++) {
        const time = start + random.int(40) * 1e6;
        due.push({ time, order });
        timers.at(time, () => {
          calls.push({ time, order, called: now() });
          if (calls.length === 2000) resolve();
        });
      }
    });
    due.sort((a, b) => a.time - b.time || a.order - b.order);
    expect(calls.map(({ order }) => order)).toEqual(due.map(({ order }) => order));
    expect(calls.filter(({ time, called }) => called < time)).toEqual([]);
    timers.close();
  });

  it('accepts timers added by a callback, survives one that throws, and drops all when closed', async () => {
    const timers = new TimerQueue(now);
    const calls: string[] = [];
    const thrown: unknown[] = [];
    const caught = (error: unknown): void => {
      thrown.push(error);
    };
    process.prependOnceListener('uncaughtException', caught);
    const others = process.listeners('uncaughtException').filter((listener) => listener !== caught);
    for (const listener of others) process.off('uncaughtException', listener);
    await new Promise<void>((resolve) => {
      timers.at(0, () => {
        calls.push('first');
        timers.at(0, () => calls.push('added'));
        throw new Error('on purpose');
      });
      timers.at(now() + 5e6, resolve);
    });
    for (const listener of others) process.on('uncaughtException', listener);
    expect(calls).toEqual(['first', 'added']);
    expect(thrown).toHaveLength(1);
    timers.at(0, () => calls.push('late'));
    timers.close();
    timers.at(0, () => calls.push('after'));
    await new Promise((resolve) => setTimeout(resolve, 5));
    expect(calls).toEqual(['first', 'added']);
  });

  it('runs an overdue chain of timers in one round', async () => {
    const timers = new TimerQueue(() => 1e9);
    let called = 0;
    const add = (): void => timers.at(called * 1e6, () => ++called < 200 && add());
    const behind: number[] = [];
    await new Promise<void>((resolve) => {
      timers.at(0, () => setImmediate(resolve));
      // A timer that is due after the chain fires as soon as the whole chain has run.
      timers.at(500e6, () => behind.push(called));
      add();
    });
    timers.close();
    expect(behind).toEqual([200]);
  });

  it('yields to the event loop during an endless chain of overdue timers', async () => {
    let nowNs = 1e9;
    const timers = new TimerQueue(() => nowNs);
    let called = 0;
    const again = (): void => {
      called++;
      nowNs += 1e6;
      if (called < 10_000) timers.at(0, again);
    };
    await new Promise<void>((resolve) => {
      timers.at(0, () => setImmediate(resolve));
      timers.at(0, again);
    });
    timers.close();
    expect(called).toBeGreaterThan(1);
    expect(called).toBeLessThan(100);
  });
});
