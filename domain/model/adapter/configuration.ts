import type { Declared } from './core.ts';

/** The system's settings, which `--set`, sweeps and `tune` change. */
export interface ConfigurationCapability<Settings>
  extends Declared<
    Settings,
    'settings' | 'checkSettings' | 'ignoredSettings' | 'tuning' | 'timers' | 'syncIntervalScale'
  > {}
