import { describe, expect, it } from 'vitest';
import { linkOf, readLink } from './link.ts';
import { matchesPreset, SCENES } from './scenes.ts';

describe('playground link', () => {
  it('round-trips every setting, action and selection', () => {
    const link =
      '#scene=death&n=12&seed=x%20%26%20y&loss=10&delay=50&indirectProbes=0&do=cut:100-900:2700-900_oneway:200-:10-1800_kill:300-:2_pause:400-500:3_lie:600-:12_clock:700-:1&at=750&see=2-3';
    const shown = readLink(link);
    expect(shown).toMatchObject({
      ms: 750,
      selected: 1,
      about: 2,
      scenario: { nodes: 12, seed: 'x & y', lossPercent: 10, latencyMs: 50, settings: { indirectProbes: 0 } },
    });
    expect(shown.scenario.actions).toHaveLength(6);
    expect(linkOf(shown)).toBe(link);
  });

  it("uses the scene's defaults if it names only a scene", () => {
    for (const scene of SCENES) {
      const shown = readLink(`#scene=${scene.key}`);
      expect(shown).toMatchObject({ scene, ms: scene.startMs, selected: -1 });
      expect(matchesPreset(scene, shown.scenario)).toBe(true);
    }
  });

  it('ignores invalid values', () => {
    const { scenario, ms, selected } = readLink(
      '#scene=x&n=1e9&seed=&loss=-3&delay=0&probeIntervalMs=1&fanout=2&do=kill:5-2:1_kill:1-2:99_fly:1-2:3_kill:x&at=no&see=8',
    );
    expect(scenario).toMatchObject({ nodes: 7, seed: 'a', lossPercent: 0, latencyMs: 15, actions: [] });
    expect(scenario.settings).toEqual({});
    expect([ms, selected]).toEqual([SCENES[0].startMs, -1]);
    expect(readLink('#scene=rumour&do=lie:1-2:3').scenario.actions).toEqual([]);
  });
});
