/** Scales a real protocol's settings to a naive version's interval, so that its claims and bounds can be computed. */
import { type Setting, type SettingsSpec, settingsOf } from '../protocol.ts';

/**
 * Returns the settings of the quick profile (shortened timings) with all durations scaled by one factor, so that `key`
 * equals `intervalMs`.
 */
export function scaleQuickProfile<S>(spec: SettingsSpec<S>, key: keyof S, intervalMs: number): S {
  const quick = settingsOf(spec, 'quick');
  const factor = intervalMs / Number(quick[key]);
  const out: Record<string, unknown> = {};
  for (const [name, setting] of Object.entries<Setting<unknown>>(spec as Record<string, Setting<unknown>>)) {
    const value = quick[name as keyof S];
    out[name] = setting.unit === 'ms' ? Number(value) * factor : value;
  }
  return out as S;
}
