/** Known truths for the size of views. They follow from the head of exact-detector.mjs. */
import type { Calibration } from './calibration.testkit.ts';

const protocol = 'exact-detector';

export const VIEW_SIZE_CALIBRATIONS: readonly Calibration[] = [
  {
    name: 'a restart leaves no ghost',
    protocol,
    flags: ['--kill', 'n3'],
    truths: { view_entries: 5, ghost_entries: 0, remaining_ghosts: 0 },
  },
  {
    name: 'two members are removed and never forgotten',
    protocol,
    settings: { timeoutMs: 1000 },
    flags: ['--scale=+1,-2', '--time', '6s'],
    truths: { view_entries: 6, ghost_entries: 2, remaining_ghosts: 8, 'remaining_ghosts.of': 8 },
    isAlsoReal: true,
  },
  {
    name: 'removed members are forgotten',
    protocol,
    settings: { timeoutMs: 1000, forgetMs: 500 },
    flags: ['--scale=+1,-2'],
    truths: { view_entries: 6, ghost_entries: 0, remaining_ghosts: 0, 'remaining_ghosts.of': 8 },
  },
];
