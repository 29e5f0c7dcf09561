import { expect, it } from 'vitest';
import { lineAround } from '../../../../reports/circle/circle.ts';
import { simulate } from '../../simulate.ts';
import { readLink } from '../link.ts';
import type { ScenarioSpec } from '../scenario-spec.ts';
import { Player } from './player.ts';

function start(link: string): { player: Player; scenarios: ScenarioSpec[] } {
  const scenarios: ScenarioSpec[] = [];
  const player = new Player(readLink(''), (request) => {
    if (!('scenario' in request)) return;
    scenarios.push(request.scenario);
    player.show(simulate(request.scenario));
  });
  player.open(readLink(link));
  return { player, scenarios };
}

it('kills a member, restarts it later, and drops the actions planned for it after the kill', () => {
  const { player } = start('#scene=death&at=1000');
  player.begin('kill', 4);
  expect(player.scenario.actions).toEqual([{ type: 'kill', atMs: 1000, untilMs: 10_000, member: 4 }]);
  player.seek(3000);
  player.end('kill', 4);
  expect(player.scenario.actions).toEqual([{ type: 'kill', atMs: 1000, untilMs: 3000, member: 4 }]);
});

it('partitions along the drawn line and resumes playback', () => {
  const { player, scenarios } = start('#scene=death&do=&at=1000');
  player.play(true);
  player.setDrawingLine(true);
  expect(player.isPlaying).toBe(false);
  player.movePreview(1, 0);
  player.partition();
  expect(player.isPlaying).toBe(true);
  expect(scenarios.at(-1)?.actions).toMatchObject([{ type: 'cut', atMs: 1000, untilMs: 10_000 }]);
  player.setDrawingLine(true);
  player.setPreview(undefined);
  player.partition();
  expect(scenarios).toHaveLength(2);
});

it('ignores actions after the load has ended', () => {
  const { player, scenarios } = start('#scene=death&at=9990');
  player.begin('kill', 1);
  expect(player.canInject).toBe(false);
  expect(scenarios).toHaveLength(1);
});

it('jumps between moments, and advances in steps under reduced motion', () => {
  const { player } = start('#scene=death&at=2000');
  player.jump(1);
  expect(player.ms).toBe(2500);
  player.jump(-1);
  expect(player.ms).toBeLessThan(2000);
  player.seek(2000);
  player.play(true);
  player.tick(100, true);
  expect(player.ms).toBe(2000);
  for (let i = 0; i < 4; i++) player.tick(100, true);
  expect(player.ms).toBe(2000 + 500 * player.speed);
  player.seek(player.playback?.run.endMs ?? 0);
  player.tick(100, false);
  expect(player.isPlaying).toBe(false);
});

it('cycles the selection through the members and wraps around', () => {
  const { player } = start('#scene=death');
  player.selectNext(-1);
  expect(player.selected).toBe(6);
  player.selectNext(1);
  expect(player.selected).toBe(0);
});

it("skews a member's clock without ending its other faults", () => {
  const { player } = start('#scene=death&do=pause:500-:2&at=1000');
  player.begin('clock', 1);
  expect(player.scenario.actions).toMatchObject([
    { type: 'pause', untilMs: 10_000 },
    { type: 'clock', atMs: 1000 },
  ]);
});

it('limits the challenge to one short partition, which can win or lose', () => {
  const { player } = start('#scene=challenge&n=3&loss=40&do=kill:100-:1_cut:100-:2700-900');
  expect(player.scenario).toMatchObject({ nodes: 7, lossPercent: 0, actions: [{ type: 'cut', untilMs: 2100 }] });
  const wins = [0, 1, 2].map((first) => {
    player.seek(2000 + 100 * first);
    player.setDrawingLine(true);
    player.setPreview(lineAround(first, first + 1, 7));
    player.partition();
    expect(player.scenario.actions).toHaveLength(1);
    if (player.outcome?.isWon) expect(player.playback?.run.analysis?.verdict).toBe('invalid');
    return player.outcome?.isWon;
  });
  expect(new Set(wins)).toEqual(new Set([true, false]));
});
