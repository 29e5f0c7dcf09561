import { expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { parseSetting } from '../../../harness/plan/check-settings.ts';
import { type AnyDeclaration, type Setting, settingsOf } from '../../../impl/protocol.ts';
import { systems } from '../../systems/registry.ts';
import { candidatesOf } from './settings.ts';

const titles = (declaration: Partial<AnyDeclaration>, settings: Record<string, unknown>): string[] => {
  const plan = { workloads: [], channels: [{ name: 'x', protocol: 'x', settings }] } as unknown as Plan;
  return candidatesOf(plan, [{ ...declaration, name: 'x' } as AnyDeclaration]).map(({ title }) => title);
};

const TIME = { default: 100, unit: 'ms', doc: '', source: '', min: 60, max: 1000 };
const FLAG = { default: false, unit: 'flag', doc: '', source: '' };

it('halves and doubles time settings, within their allowed range', () => {
  expect(titles({ settings: { waitMs: TIME, isOn: FLAG } }, { waitMs: 100, isOn: false })).toEqual(['wait 200 ms']);
});

it("uses an adapter's tuning values: numbers as multipliers of the current value, others as given", () => {
  const settings = { waitMs: TIME, isOn: FLAG };
  const tuning = { waitMs: [0.9, 3], isOn: [true, false] };
  expect(titles({ settings, tuning }, { waitMs: 200, isOn: false })).toEqual([
    'wait 180 ms',
    'wait 600 ms',
    'is on true',
  ]);
  expect(() => titles({ settings, tuning: { wait: [2] } }, {})).toThrowErrorMatchingInlineSnapshot(
    `[UserError: the tuning of x refers to an unknown setting (given: wait); its settings are waitMs, isOn]`,
  );
});

it("accepts every built-in adapter's tuning values together with its other defaults", () => {
  for (const system of systems.values()) {
    if (system.tuning === undefined) continue;
    // Pekko's stableAfterMs is tried only with the resolver.
    const defaults = { ...settingsOf<object>(system.settings, 'default'), downing: 'split-brain-resolver' };
    const plan = {
      workloads: [],
      channels: [{ name: 'x', protocol: system.name, settings: defaults }],
    } as unknown as Plan;
    const candidates = candidatesOf(plan, [system]);
    expect(candidates).toHaveLength(Object.values(system.tuning).flat().length);
    for (const { override } of candidates) {
      const value = parseSetting(system.settings[override.key] as Setting<unknown>, override.text, override.key);
      expect(system.checkSettings?.({ ...defaults, [override.key]: value }, 6)).toBeUndefined();
    }
  }
});
