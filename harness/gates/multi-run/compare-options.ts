/** The options of `compare`, for the command line and the library. */

import { DEFAULT_CHANGE } from '../../../domain/slo/compare.ts';
import { DEFAULT_SEARCH_CHANGE } from '../../../domain/slo/paired.ts';
import { parseFraction } from '../../../util/units.ts';
import { parsed, toggle } from '../../app/options/option-kinds.ts';
import { reworded, shared } from '../../app/options/run-options.ts';

export const COMPARE_OPTIONS = {
  minChange: parsed(
    '<p>',
    parseFraction,
    `ignore smaller changes (default: ${100 * DEFAULT_CHANGE}%; searches: ${100 * DEFAULT_SEARCH_CHANGE}%)`,
  ),
  ...reworded({ out: 'write the reports into this new directory' }),
  gate: toggle('also fail if the newer runs do not pass by themselves'),
  allowRegression: toggle(
    'with --gate: report regressions and metrics that could not be compared, but do not fail on them',
  ),
  ...reworded({
    verbose: 'also list unchanged and all undecided metrics',
    system: 'the custom adapter, to recompute the metrics of runs from an earlier hearsay',
  }),
  ...shared('markdown', 'json'),
};
