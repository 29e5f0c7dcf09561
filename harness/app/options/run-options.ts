/**
 * Every option of a run, except the faults, which nemesis/registry.ts lists. The tables of the other commands take what
 * they share from this one. After changing it, run `npm test -- -u`.
 */

import { parseMessageSize } from '../../../domain/model/plans/message-size.ts';
import { parsePreload } from '../../../domain/model/plans/preload.ts';
import { GATE_DEFAULTS, MAX_RUNS } from '../../../domain/slo/run-counts.ts';
import { PLAN_LIMITS } from '../../../nemesis/contract/plan-limits.ts';
import { parseRate } from '../../../util/units.ts';
import { parseGroupSizes } from '../../plan/plan-groups.ts';
import { parseCongestionControl } from '../../plan/plan-network.ts';
import { parseBetween, parseRegions } from '../../plan/regions.ts';
import { collectUplink } from '../../plan/uplinks.ts';
import { parseCluster } from '../cluster-registry.ts';
import { builtinSystems, canonicalSystemName } from '../subjects/builtin-systems.ts';
import { FAULT_OPTIONS, PROCESS_FAULTS } from './fault-options.ts';
import {
  commaList,
  duration,
  integer,
  type OptionSpec,
  type OptionTable,
  parsed,
  repeated,
  settings,
  type Tag,
  text,
  texts,
  toggle,
  under,
} from './option-kinds.ts';
import * as parsers from './parse-options.ts';

const ATTACHED = ['subject', 'startCluster', 'needsAttach'] as const;
const DISPLAY = ['output', 'cliOnly', 'noPreload'] as const;

const SUBJECT_AND_LOAD = {
  ...under('What to test (default: --protocol suite):', {
    protocol: commaList('<names>', parsers.parseProtocols, 'built-in protocols, or a file with your own', [
      'subject',
      'planning',
      'startCluster',
      'noPreload',
    ]),
    system: {
      ...text(
        '<name|file>',
        () => `${[...builtinSystems().keys()].join(', ')}, or your adapter; needs namespaces or Docker, except in sim`,
        ['subject', 'startCluster'],
      ),
      parse: canonicalSystemName,
    },
    program: text('<command>', "a program that speaks Maelstrom's protocol", ['subject', 'startCluster']),
    scenario: parsed('<name>', parsers.parseScenario, 'a preset of members, protocols, links and load', [
      'planning',
      'startCluster',
      'names',
    ]),
    profile: parsed(
      '<quick|production>',
      parsers.parseProfile,
      'shortened or real timeouts (default: quick for protocols, production for systems)',
      ['planning', 'startCluster', 'names', 'noPreload'],
    ),
    set: {
      ...settings(
        '<key=value>',
        parsers.collectOverride,
        'override a setting; repeatable; 200,500 or 1..10 sweeps it',
        ['planning', 'withPlan', 'startCluster'],
      ),
      sharedHelp: 'override a setting, such as swim.probeIntervalMs=500; repeatable',
    },
  }),
  ...under('Cluster and load:', {
    cluster: parsed(
      '<kind>',
      parseCluster,
      'sim, local, netns, docker, kubernetes, auto (default: local; netns for a system, or docker with --image; sim for what only runs there)',
      ['subject', 'backend', 'startCluster', 'names', 'noPreload'],
    ),
    members: integer(
      2,
      PLAN_LIMITS.members,
      'cluster size (default: 7; 5 for a program; systems and presets have their own)',
      ['planning', 'startCluster', 'noPreload'],
    ),
    time: duration(
      { min: 1000 },
      'duration of load and faults (default: 20s, or as the subject, profile and checks need)',
      ['planning', 'noPreload'],
    ),
    workload: commaList(
      '<names>',
      parsers.parseWorkloads,
      'client workloads (default: all that apply; broadcast for a program; read-only in an attached cluster)',
      ['planning', 'names'],
    ),
    rate: parsed('<rate>', parseRate, 'operations per workload, cluster-wide: 20/s', [
      'planning',
      'startCluster',
      'noPreload',
    ]),
    messageSize: parsed(
      '<size>',
      parseMessageSize,
      'size of broadcast and written values: 1kB (default: a few bytes)',
      ['planning', 'startCluster', 'noPreload'],
    ),
    preload: parsed('<size>', parsePreload, 'fill the shared state first: 10000 (keys) or 20MB', [
      'planning',
      'startCluster',
    ]),
    groups: parsed('<list>', parseGroupSizes, "sizes of the adapter's groups: server:3,worker:10", [
      'planning',
      'startCluster',
      'names',
    ]),
    regions: parsed('<list>', parseRegions, 'spread members over regions: 3, or us:5,eu:3', [
      'planning',
      'startCluster',
      'names',
    ]),
    rtt: parsed(
      '<duration|pairs>',
      parseBetween,
      'round trip between regions, or else between all members: 80ms, or us/eu=75ms,... (default: measured values for cloud regions such as east-us)',
      ['planning', 'startCluster', 'names'],
    ),
    uplink: repeated(
      '<rate>',
      collectUplink,
      'cap all that a member sends to its peers: 50mbit, "10mbit at 30%"; repeatable',
      ['planning', 'startCluster', 'names'],
    ),
    congestionControl: parsed(
      '<name>',
      parseCongestionControl,
      "the members' TCP congestion control, such as bbr (default: cubic)",
      ['planning', 'startCluster'],
    ),
    preformed: toggle('skip the join phase (swim, consul)', ['planning', 'startCluster']),
  }),
};

export const RUN_OPTIONS = {
  ...SUBJECT_AND_LOAD,
  ...under(PROCESS_FAULTS, {
    restartWithoutState: toggle('with --kill, --replace or --rollout: restart with empty state', ['planning']),
    upgradeTo: texts(
      '<what>',
      'what --rollout changes: a checkout, binary, image, module, configuration file or NAME=VALUE; repeatable',
      ['subject'],
    ),
    grace: parsed('<duration>', parsers.parseGrace, 'from SIGTERM to SIGKILL (default: 30s)', ['planning']),
  }),
  ...under('Schedule and replay:', {
    faultEvery: duration({ min: 10 }, 'repeat each fault (default: once, in its default window)', [
      'planning',
      'noPreload',
    ]),
    faultFor: duration({ min: 10 }, 'duration of each repetition (default: half the period)', [
      'planning',
      'noPreload',
    ]),
    faultShift: parsed(
      '<duration>',
      parsers.parseFaultShift,
      'with --runs: stagger fault times over this window; 0 keeps them (default: the longest timer)',
      ['planning'],
    ),
    secondFault: commaList(
      '<kinds>',
      parsers.parseSecondFaults,
      'a fault during the recovery from a crash: same, other, partition; runs take turns',
      ['planning', 'names'],
    ),
    vary: commaList(
      '<what>',
      parsers.parseVaried,
      'with --runs: what differs between runs: shape, duration, idle, address',
      ['planning', 'names'],
    ),
    seed: parsed('<text>', parsers.parseSeed, 'same seed, same plan; in sim also the same history', [
      'planning',
      'startCluster',
      'noPreload',
    ]),
    plan: text(
      '<file>',
      'run a saved plan; --set and --upgrade-to change it, and SLOs add the reads and the waiting that they need',
      ['subject', 'planning', 'withPlan'],
    ),
    planOnly: toggle('write the plan to stdout or into --out, and exit', ['command', 'cliOnly', 'noPreload']),
  }),
  ...under('Gating and output:', {
    slo: text('<file>', 'exit with 3 if an SLO is missed', ['output', 'notInFile']),
    runs: integer(1, MAX_RUNS, 'repeat with n seeds and report on all of them', ['command', 'noPreload']),
    against: texts(
      '<what>',
      `run an older build side by side, ${GATE_DEFAULTS.runs} times by default, and exit with 3 on a regression: a binary, image, module, configuration file, checkout or NAME=VALUE; repeatable`,
      ['command', 'cliOnly'],
    ),
    maxRuns: integer(
      1,
      MAX_RUNS,
      `with --against: go on to n runs while undecided (default: ${GATE_DEFAULTS.budgetFactor} times --runs)`,
      ['command', 'cliOnly'],
    ),
    parallel: {
      ...integer(1, MAX_RUNS, 'maximum concurrent clusters (default: what the host carries); 1 for --runs alone', [
        'command',
        'noPreload',
      ]),
      sharedHelp: 'maximum concurrent clusters (default: what the host carries)',
    },
    baseline: text('<dir>', 'compare with earlier runs; exit with 3 on a regression', ['output', 'cliOnly']),
    out: text('<dir>', 'output directory (default: runs/TIME-SEED); runs/latest links to the newest in runs/', [
      'output',
      'notInFile',
      'startCluster',
      'noPreload',
    ]),
    json: toggle('print the result as JSON on stdout, everything else on stderr', DISPLAY),
    markdown: toggle('print a summary for CI or a pull request', DISPLAY),
    verbose: toggle('also print the details that the summary leaves out', DISPLAY),
  }),
  ...under('Debugging, on netns or docker:', {
    capture: toggle("write the members' packets to pcap files, outside the results", ['backend', 'cliOnly']),
    break: toggle('if the run of a system fails, keep its members running until Ctrl-C', ['output', 'cliOnly']),
    breakAt: text('<step|fault>', 'end the run there, and keep its members and faults until Ctrl-C', [
      'output',
      'cliOnly',
    ]),
    breakFor: duration({ max: 86_400_000 }, 'the longest that they are kept (default: 30m)', ['output', 'cliOnly']),
  }),
  ...under('With --system:', {
    binary: text('<file>', 'run this build; in sim, a Go checkout or version, also for a Go --protocol', [
      'subject',
      'startCluster',
    ]),
    image: {
      ...text(
        '<name>',
        "run members in this container image; with --cluster kubernetes and no --system, an image with Node.js; with --attach, hearsay's own image in Kubernetes",
        ['subject', 'startCluster'],
      ),
      sharedHelp: 'run members in this container image',
    },
    config: text(
      '<file[#key]>',
      "use the system's own configuration file, or a Kubernetes manifest with its ConfigMap",
      ['planning', 'startCluster'],
    ),
    strict: toggle('also check properties that the system does not guarantee', ['subject', 'startCluster']),
  }),
  ...under('With --system and --attach (injects real faults into a running cluster):', {
    attach: text('<target>', 'Compose PROJECT[:SERVICE,...], container names, or statefulset/NAME', [
      'subject',
      'startCluster',
    ]),
    namespace: text('<name>', 'Kubernetes namespace (default: that of the kubectl context)', ATTACHED),
    partitionClients: toggle("partition the project's other containers too", ['subject', 'cliOnly', 'needsAttach']),
    allowUnconverged: toggle('start even if members disagree', ['subject', 'cliOnly', 'needsAttach']),
    allowDataLoss: toggle('kill and replace members even if their data may not survive', ATTACHED),
    ipv4Only: toggle(
      'allow packet faults on dual-stack members, which must not talk to each other over IPv6',
      ATTACHED,
    ),
    yes: toggle('proceed even if the target looks like production', ATTACHED),
  }),
  ...under('Backends:', {
    port: integer(1024, 65_535, 'local: first UDP port (default: any free ports)', ['backend', 'cliOnly', 'noPreload']),
    dockerHost: repeated(
      '<address>',
      parsers.collectDockerHost,
      'docker: the engine; repeat for a Swarm (default: as docker)',
      ['subject', 'backend', 'startCluster', 'noPreload'],
    ),
    context: text('<name>', 'kubectl context (default: the current one, read at the start)', [
      'subject',
      'startCluster',
    ]),
  }),
};

/** The options of `nemesis` in the order of its help, where the faults follow the subject and the load. */
export const NEMESIS_OPTIONS: RunOptions = { ...SUBJECT_AND_LOAD, ...FAULT_OPTIONS, ...RUN_OPTIONS };

type RunOptions = typeof RUN_OPTIONS;
export type OptionName = keyof RunOptions;

export type NameWith<T extends Tag> = {
  [Name in OptionName]: T extends RunOptions[Name]['tags'][number] ? Name : never;
}[OptionName];
/** The parsed values of the options that have this tag. */
export type OptionsWith<T extends Tag> = {
  readonly [Name in NameWith<T>]?: Readonly<ReturnType<RunOptions[Name]['parse']>> | undefined;
};
export type BackendOptions = OptionsWith<'backend'>;

const BY_NAME: OptionTable = RUN_OPTIONS;

/** False for a name that is not in the table, such as that of a fault. */
export const hasTag = (name: string, tag: Tag): boolean =>
  Object.hasOwn(BY_NAME, name) && BY_NAME[name]?.tags.includes(tag) === true;

export const namesWith = <T extends Tag>(tag: T): NameWith<T>[] =>
  Object.keys(RUN_OPTIONS).filter((name): name is NameWith<T> => hasTag(name, tag));

type Helps<Name extends OptionName> = Readonly<Record<Name, OptionSpec['help']>>;

const sharedHelpOf = ({ sharedHelp, help }: OptionSpec) => sharedHelp ?? help;

/** Returns options of a run, for the table of another command. */
export const shared = <Name extends OptionName>(...names: readonly Name[]): Pick<RunOptions, Name> =>
  reworded(Object.fromEntries(names.map((name) => [name, sharedHelpOf(RUN_OPTIONS[name])])) as Helps<Name>);

/** Like `shared`, with that command's own help for each option. */
export function reworded<Name extends OptionName>(helps: Helps<Name>): Pick<RunOptions, Name> {
  const options = Object.entries(helps).map(([name, help]) => [name, { ...BY_NAME[name], help, heading: undefined }]);
  return Object.fromEntries(options);
}
