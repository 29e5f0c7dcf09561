import { UserError } from '../../../util/errors.ts';
import { flagOf } from '../../app/options/flag-names.ts';
import type { ParsedOptions } from '../../app/options/run-request.ts';
import { asFlag, refuseUnusedOptions } from '../../app/options/unused-options.ts';
import type { Sweep } from '../../gates/sweep/parse-sweep.ts';
import { type CommandHelp, EXIT_CODES, FAULT_NOTES } from '../common/help.ts';
import { checkBreak } from '../common/hold-cluster.ts';

export const NEMESIS_HELP: CommandHelp = {
  description: 'Run a cluster, inject faults, check its properties, and measure latency and bandwidth.',
  examples: [
    ['nemesis --partition --loss 0.1', 'built-in protocols, 7 members, 20 s'],
    ['nemesis --system serf --kill one', 'a real system'],
    ['nemesis --system ./adapter.mjs --partition', 'your own service'],
    ['nemesis --program ./broadcast.py --partition', 'your Maelstrom program'],
    ['nemesis --cluster sim --time 5m --churn 6/min', 'simulated, in virtual time'],
    ['nemesis --partition --runs 10 --slo slo.yaml', 'a release gate'],
  ],
  commonFlags: [
    ...['--protocol', '--system', '--set'],
    ...['--cluster', '--members', '--time'],
    ...['--partition', '--loss', '--delay', '--pause', '--kill', '--byzantine', '--clock-skew'],
    ...['--seed', '--slo', '--runs', '--out'],
  ],
  notes: {
    ...FAULT_NOTES,
    'Exit codes': EXIT_CODES,
    More: 'hearsay list NAME explains a fault, its default window, a property or a metric',
  },
};

/** Throws a UserError if the flags do not say how often to run and against what, or if one has no effect. */
export function checkRepetitionFlags(options: ParsedOptions, sweep: Sweep | undefined): void {
  if (sweep !== undefined) checkSweepFlags(options);
  const { against, runs, baseline } = options;
  const isSingleRun = (runs ?? against ?? baseline ?? sweep) === undefined;
  checkBreak(options, !isSingleRun);
  const conflict = against && (['baseline', 'attach', 'capture'] as const).find((name) => options[name] !== undefined);
  if (conflict)
    throw new UserError('--against cannot be combined with this flag', flagOf(conflict), 'leave one of them out');
  refuseUnusedOptions(options, { isSingleRun, spell: asFlag });
}

function checkSweepFlags(options: ParsedOptions): void {
  // A sweep cannot change the settings of an attached cluster, and its concurrent runs would share the members.
  const excluded = ['plan', 'planOnly', 'baseline', 'against', 'config', 'attach', 'markdown', 'capture'] as const;
  const conflict = excluded.find((name) => options[name] !== undefined);
  if (conflict === undefined) return;
  const flag = flagOf(conflict);
  const hint = 'leave it out, or give one value';
  throw new UserError('a --set with several values cannot be combined with this flag', flag, hint);
}
