/**
 * Every option of a run, except the faults, which nemesis/registry.ts lists. The flags, the library's options, the keys
 * of hearsay.yaml and the types of the parsed values follow from this table. After changing it, run `npm test -- -u`.
 */

import { parseMessageSize } from '../../model/plans/message-size.ts';
import { parsePreload } from '../../model/plans/preload.ts';
import { parseInteger } from '../../model/units.ts';
import { parseGroupSizes } from '../../plan/plan-groups.ts';
import { parseCongestionControl } from '../../plan/plan-network.ts';
import { parseBetween, parseRegions } from '../../plan/regions.ts';
import { collectUplink } from '../../plan/uplinks.ts';
import { GATE_DEFAULTS, MAX_RUNS } from '../../slo/run-counts.ts';
import { parseCluster } from '../cluster-registry.ts';
import { builtinSystems, canonicalSystemName } from '../subjects/builtin-systems.ts';
import {
  commaList,
  integer,
  parsed,
  type RunOption,
  repeated,
  settings,
  type Tag,
  text,
  toggle,
} from './option-kinds.ts';
import * as parsers from './parse-options.ts';

const append = (value: string, earlier: readonly string[] = []): readonly string[] => [...earlier, value];

const ATTACHED = ['subject', 'startCluster', 'needsAttach'] as const;
const DISPLAY = ['output', 'cliOnly', 'noPreload'] as const;

export const PROCESS_FAULTS = 'Process faults (default targets: minority):';

/** By the headings of `hearsay nemesis --help`, in its order. `faultEvery` is the flag `--fault-every`. */
export const OPTION_GROUPS = {
  'What to test (default: --protocol suite):': {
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
  },
  'Cluster and load:': {
    cluster: parsed(
      '<kind>',
      parseCluster,
      'sim, local, netns, docker, kubernetes, auto (default: local; netns for a system, or docker with --image; sim for what only runs there)',
      ['subject', 'backend', 'startCluster', 'names', 'noPreload'],
    ),
    members: integer(
      '<n>',
      parsers.parseMemberCount,
      'cluster size (default: 7; 5 for a program; systems and presets have their own)',
      ['planning', 'startCluster', 'noPreload'],
    ),
    time: parsed(
      '<duration>',
      parsers.parseTime,
      'duration of load and faults (default: 20s, or as the subject, profile and checks need)',
      ['planning', 'noPreload'],
    ),
    workload: commaList(
      '<names>',
      parsers.parseWorkloads,
      'client workloads (default: all that apply; broadcast for a program; read-only in an attached cluster)',
      ['planning', 'names'],
    ),
    rate: parsed('<rate>', parsers.parseLoadRate, 'operations per workload, cluster-wide: 20/s', [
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
  },
  [PROCESS_FAULTS]: {
    restartWithoutState: toggle('with --kill, --replace or --rollout: restart with empty state', ['planning']),
    upgradeTo: repeated(
      '<what>',
      append,
      'what --rollout changes: a checkout, binary, image, module, configuration file or NAME=VALUE; repeatable',
      ['subject'],
    ),
    grace: parsed('<duration>', parsers.parseGrace, 'from SIGTERM to SIGKILL (default: 30s)', ['planning']),
  },
  'Schedule and replay:': {
    faultEvery: parsed(
      '<duration>',
      parsers.parseFaultEvery,
      'repeat each fault (default: once, in its default window)',
      ['planning', 'noPreload'],
    ),
    faultFor: parsed('<duration>', parsers.parseFaultFor, 'duration of each repetition (default: half the period)', [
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
  },
  'Gating and output:': {
    slo: text('<file>', 'exit with 3 if an SLO is missed', ['output', 'notInFile']),
    runs: integer('<n>', parsers.parseRuns, 'repeat with n seeds and report on all of them', ['command', 'noPreload']),
    against: repeated(
      '<what>',
      append,
      `run an older build side by side, ${GATE_DEFAULTS.runs} times by default, and exit with 3 on a regression: a binary, image, module, configuration file, checkout or NAME=VALUE; repeatable`,
      ['command', 'cliOnly'],
    ),
    maxRuns: integer(
      '<n>',
      (given) => parseInteger(given, '--max-runs', 1, MAX_RUNS),
      `with --against: go on to n runs while undecided (default: ${GATE_DEFAULTS.budgetFactor} times --runs)`,
      ['command', 'cliOnly'],
    ),
    parallel: {
      ...integer(
        '<n>',
        parsers.parseParallel,
        'maximum concurrent clusters (default: what the host carries); 1 for --runs alone',
        ['command', 'noPreload'],
      ),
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
  },
  'Debugging, on netns or docker:': {
    capture: toggle("write the members' packets to pcap files, outside the results", ['backend', 'cliOnly']),
    break: toggle('if the run of a system fails, keep its members running until Ctrl-C', ['output', 'cliOnly']),
    breakAt: text('<step|fault>', 'end the run there, and keep its members and faults until Ctrl-C', [
      'output',
      'cliOnly',
    ]),
    breakFor: parsed('<duration>', parsers.parseBreakFor, 'the longest that they are kept (default: 30m)', [
      'output',
      'cliOnly',
    ]),
  },
  'With --system:': {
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
  },
  'With --system and --attach (injects real faults into a running cluster):': {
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
  },
  'Backends:': {
    port: integer('<n>', parsers.parsePort, 'local: first UDP port (default: any free ports)', [
      'backend',
      'cliOnly',
      'noPreload',
    ]),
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
  },
};

type Group = (typeof OPTION_GROUPS)[keyof typeof OPTION_GROUPS];
export type OptionName = Group extends infer Each ? (Each extends unknown ? keyof Each : never) : never;
type Declared<Name extends OptionName> = Extract<Group, Record<Name, RunOption>>[Name];

export type OptionValue<Name extends OptionName> = ReturnType<Declared<Name>['parse']>;
export type NameWith<T extends Tag> = {
  [Name in OptionName]: T extends Declared<Name>['tags'][number] ? Name : never;
}[OptionName];
/** The parsed values of the options that have this tag. */
export type OptionsWith<T extends Tag> = { readonly [Name in NameWith<T>]?: Readonly<OptionValue<Name>> | undefined };
export type BackendOptions = OptionsWith<'backend'>;

export const RUN_OPTIONS: Readonly<Record<OptionName, RunOption>> = Object.assign({}, ...Object.values(OPTION_GROUPS));

/** False for a name that is not in the table, such as that of a fault. */
export const hasTag = (name: string, tag: Tag): boolean =>
  Object.hasOwn(RUN_OPTIONS, name) && RUN_OPTIONS[name as OptionName].tags.includes(tag);

export const namesWith = <T extends Tag>(tag: T): NameWith<T>[] =>
  Object.keys(RUN_OPTIONS).filter((name): name is NameWith<T> => hasTag(name, tag));

/** Sorts `names` as in `first`. Those that it leaves out follow. */
export const inOrder = <Name>(names: readonly Name[], first: readonly unknown[]): Name[] =>
  [...new Set([...first, ...names])].filter((name): name is Name => names.includes(name as Name));

export const helpOf = ({ help }: RunOption): string => (typeof help === 'string' ? help : help());
