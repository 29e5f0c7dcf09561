/** The flags and the help of `hearsay nemesis`. */
import type { Command } from '@commander-js/extra-typings';
import { parseCluster } from '../../app/cluster-registry.ts';
import { flagOf } from '../../app/options/aliases.ts';
import {
  parseFaultEvery,
  parseFaultFor,
  parseFaultShift,
  parseGrace,
  parsePort,
  parseRuns,
  parseScenario,
} from '../../app/options/parse-options.ts';
import type { ParsedOptions } from '../../app/options/run-request.ts';
import { builtinSystems } from '../../app/subjects/builtin-systems.ts';
import type { GateFlags } from '../../gates/multi-run/plan-gate.ts';
import type { Sweep } from '../../gates/sweep/parse-sweep.ts';
import { UserError } from '../../model/errors.ts';
import { parsePreload } from '../../model/preload.ts';
import type { RequestedFault } from '../../plan/plan-request.ts';
import { GATE_DEFAULTS, MAX_RUNS } from '../../slo/run-counts.ts';
import { ATTACH_OPTION, CONTEXT_OPTION, NAMESPACE_OPTION } from '../common/attach-flags.ts';
import { collectDockerHost, DOCKER_HOST_FLAG } from '../common/docker-host.ts';
import { addFaultFlags, FAULT_NOTES, PROCESS_FAULTS } from '../common/fault-flags.ts';
import { integerFlag, once, PARALLEL_OPTION, textFlag } from '../common/flags.ts';
import { type CommandHelp, EXIT_CODES, JSON_OPTION, MARKDOWN_OPTION, VERBOSE_OPTION } from '../common/help.ts';
import {
  addLoadFlags,
  addRegionFlags,
  addSizeFlags,
  profileOption,
  protocolOption,
  SEED_OPTION,
  setOption,
} from '../common/load-flags.ts';
import {
  BINARY_OPTION,
  CONFIG_OPTION,
  imageOption,
  programOption,
  STRICT_OPTION,
  systemOption,
  UPGRADE_OPTION,
} from '../common/system-flags.ts';

export const NEMESIS_HELP: CommandHelp = {
  description: 'Run a cluster, inject faults, check its properties, and measure latency and bandwidth.',
  examples: [
    ['nemesis --partition --loss 0.1', 'built-in protocols, 7 members, 20 s'],
    ['nemesis --system serf --kill one', 'a real system'],
    ['nemesis --program ./broadcast.py --partition', 'your Maelstrom program'],
    ['nemesis --cluster sim --time 5m --churn 6/min', 'simulated, in virtual time'],
    ['nemesis --partition --runs 10 --slo slo.yaml', 'a release gate'],
  ],
  notes: {
    ...FAULT_NOTES,
    'Exit codes': EXIT_CODES,
    More: 'hearsay list NAME explains a fault, its default window, a property or a metric',
  },
};

/** Registers the flags. Returns a function that reads the requested faults. */
export function addNemesisFlags(command: Command): () => RequestedFault[] {
  addSubjectFlags(command);
  const faults = addFaultFlags(command);
  command
    .optionsGroup(PROCESS_FAULTS)
    .option('--restart-without-state', 'with --kill, --replace or --rollout: restart with empty state')
    .option(...UPGRADE_OPTION)
    .option('--grace <duration>', 'from SIGTERM to SIGKILL (default: 30s)', once('--grace', parseGrace));
  addRunFlags(command);
  addEnvironmentFlags(command);
  return faults;
}

function addSubjectFlags(command: Command): void {
  command
    .optionsGroup('What to test (default: --protocol suite):')
    .option(...protocolOption())
    .option(
      ...systemOption(
        `${[...builtinSystems().keys()].join(', ')}, or your adapter; needs root or user namespaces, except in sim`,
      ),
    )
    .option(...programOption("a program that speaks Maelstrom's protocol"))
    .option('--scenario <name>', 'a preset of members, protocols, links and load', once('--scenario', parseScenario))
    .option(...profileOption('quick'))
    .option(...setOption('override a setting; repeatable; 200,500 or 1..10 sweeps it'))
    .optionsGroup('Cluster and load:')
    .option(
      '--cluster <kind>',
      'sim, local, netns, docker, kubernetes, auto (default: local; netns for a system)',
      once('--cluster', parseCluster),
    );
  addSizeFlags(command, {
    members: '7; systems and scenarios differ',
    time: '20s, or as the subject, profile and checks need',
  });
  addLoadFlags(command);
  command.option(
    '--preload <size>',
    'fill the shared state first: 10000 (keys) or 20MB',
    once('--preload', parsePreload),
  );
  addRegionFlags(command);
  command.option('--preformed', 'skip the join phase (swim, consul)');
}

function addRunFlags(command: Command): void {
  command
    .optionsGroup('Schedule and replay:')
    .option(
      '--fault-every <duration>',
      'repeat each fault (default: once, in its default window)',
      once('--fault-every', parseFaultEvery),
    )
    .option(
      '--fault-for <duration>',
      'duration of each repetition (default: half the period)',
      once('--fault-for', parseFaultFor),
    )
    .option(
      '--fault-shift <duration>',
      'with --runs: stagger fault times over this window; 0 keeps them (default: the longest timer)',
      once('--fault-shift', parseFaultShift),
    )
    .option(...SEED_OPTION)
    .option('--plan <file>', 'run a saved plan; only --set and --upgrade-to can change it', textFlag('--plan'))
    .option('--plan-only', 'write the plan to stdout or into --out, and exit')
    .optionsGroup('Gating and output:')
    .option('--slo <file>', 'exit with 3 if an SLO is missed', textFlag('--slo'))
    .option('--runs <n>', 'repeat with n seeds and report on all of them', once('--runs', parseRuns))
    .option(
      '--against <what>',
      `run an older build side by side, ${GATE_DEFAULTS.runs} times by default, and exit with 3 on a regression: a binary, image, module, configuration file, checkout or NAME=VALUE; repeatable`,
      (value: string, earlier: readonly string[] = []) => [...earlier, value],
    )
    .option(
      '--max-runs <n>',
      `with --against: go on to n runs while undecided (default: ${GATE_DEFAULTS.budgetFactor} times --runs)`,
      integerFlag('--max-runs', 1, MAX_RUNS),
    )
    .option(PARALLEL_OPTION[0], `${PARALLEL_OPTION[1]}; 1 for --runs alone`, PARALLEL_OPTION[2])
    .option('--baseline <dir>', 'compare with earlier runs; exit with 3 on a regression', textFlag('--baseline'))
    .option(
      '--out <dir>',
      'output directory (default: runs/TIME-SEED); runs/latest links to the newest in runs/',
      textFlag('--out'),
    )
    .option(...JSON_OPTION)
    .option(...MARKDOWN_OPTION)
    .option(...VERBOSE_OPTION);
}

function addEnvironmentFlags(command: Command): void {
  const image =
    "run members in this container image; with --cluster kubernetes and no --system, an image with Node.js; with --attach, hearsay's own image in Kubernetes";
  command
    .optionsGroup('With --system:')
    .option(...BINARY_OPTION)
    .option(...imageOption(image))
    .option(...CONFIG_OPTION)
    .option(...STRICT_OPTION)
    .optionsGroup('With --system and --attach (injects real faults into a running cluster):')
    .option(...ATTACH_OPTION)
    .option(...NAMESPACE_OPTION)
    .option('--partition-clients', "partition the project's other containers too")
    .option('--allow-unconverged', 'start even if members disagree')
    .option('--allow-data-loss', 'kill and replace members even if their data may not survive')
    .option('--ipv4-only', 'allow packet faults on dual-stack members, which must not talk to each other over IPv6')
    .option('--yes', 'proceed even if the target looks like production')
    .optionsGroup('Backends:')
    .option('--port <n>', 'local: first UDP port (default: any free ports)', once('--port', parsePort))
    .option(DOCKER_HOST_FLAG, 'docker: the engine; repeat for a Swarm (default: as docker)', collectDockerHost)
    .option(...CONTEXT_OPTION);
}

export interface NemesisCommandOptions extends ParsedOptions, Partial<GateFlags> {
  readonly planOnly?: true | undefined;
}

/** Throws a UserError if the flags do not say how often to run, and against what. */
export function checkRepetitionFlags(options: NemesisCommandOptions, sweep: Sweep | undefined): void {
  if (sweep !== undefined) checkSweepFlags(options);
  const { against, maxRuns, parallel, runs, baseline } = options;
  const conflict = against && (['baseline', 'attach'] as const).find((name) => options[name] !== undefined);
  if (conflict)
    throw new UserError('--against cannot be combined with this flag', flagOf(conflict), 'leave one of them out');
  if (maxRuns !== undefined && against === undefined)
    throw new UserError('--max-runs has no effect without --against', String(maxRuns), 'use --runs, or add --against');
  if (parallel !== undefined && (runs ?? against ?? baseline ?? sweep) === undefined)
    throw new UserError('--parallel has no effect on a single run', String(parallel), 'add --runs 10, or leave it out');
}

function checkSweepFlags(options: NemesisCommandOptions): void {
  // A sweep cannot change the settings of an attached cluster, and its concurrent runs would share the members.
  const excluded = ['plan', 'planOnly', 'baseline', 'against', 'config', 'attach', 'markdown'] as const;
  const conflict = excluded.find((name) => options[name] !== undefined);
  if (conflict === undefined) return;
  const flag = flagOf(conflict);
  const hint = 'leave it out, or give one value';
  throw new UserError('a --set with several values cannot be combined with this flag', flag, hint);
}
