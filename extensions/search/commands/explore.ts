/** `hearsay explore`: generates random plans, simulates them on all cores, and collects the failures. */

import { availableParallelism } from 'node:os';
import type { Command } from '@commander-js/extra-typings';
import { HEARSAY_VERSION } from '../../../domain/model/version.ts';
import { DEFAULT_CHANGE } from '../../../domain/slo/compare.ts';
import { formatCommand } from '../../../harness/app/execution/artifacts.ts';
import { generateSeed, parseProtocols } from '../../../harness/app/options/parse-options.ts';
import type { ProtocolSet } from '../../../harness/app/protocol-registry.ts';
import { fileOptions, withFile } from '../../../harness/cli/common/file-flags.ts';
import { createOutDirectory } from '../../../harness/cli/common/flags.ts';
import { addCommand, type CommandHelp, EXIT_HELP } from '../../../harness/cli/common/help.ts';
import type { CliIo, Finish } from '../../../harness/cli/common/io.ts';
import { isGoProtocol } from '../../../harness/clusters/sim/program-environment.ts';
import { prepareLibraries } from '../../../harness/gates/runner/threads.ts';
import { UserError, unknownName } from '../../../util/errors.ts';
import { withGoBuilds } from '../../go/subject/go-builds.ts';
import { nodes } from '../../maelstrom/declaration.ts';
import { withProgram } from '../../maelstrom/subject/program-as-protocol.ts';
import { discoverApi } from '../api/discover.ts';
import { MIN_TRIALS } from '../differential/result.ts';
import { protocolBuilds, protocolsOf, systemBuilds } from '../explore/differential/builds.ts';
import { EXPLORE_OPTIONS } from '../explore/parse-options.ts';
import type { Shard } from '../explore.ts';
import { checkSpace, DEFAULT_SPACE } from '../generate/generate-trial.ts';
import type { TrialSpace } from '../generate/trial-space.ts';
import { exploreAgainst } from './explore-against.ts';
import { simulatedSystemSpace } from './explore-simulated-system.ts';
import { exploreSystem } from './explore-system.ts';
import { omittedFlags, rejectIncompatibleFlags, type SystemSearchFlags } from './explore-system-flags.ts';
import { exploreAndShow } from './explore-trials.ts';

/** Default image for the pods of `--job`. */
const NODE_IMAGE = 'node:26-slim';

/** With `--against`, each plan runs at least twice, and few regressions need more members. */
const DIFFERENTIAL_MEMBERS = [3, 5] as const;

const HELP: CommandHelp = {
  description:
    'Search for bugs with random plans: in protocols, programs and Go services in the simulator, on all CPUs, or in a real system. Stops at the first failure; on real clusters, at the first that recurs.',
  examples: [
    ['explore --protocol textbook/swim', 'finds a bug within seconds'],
    ['explore --runs 100000 --keep-going --out found', 'saves a plan per kind of failure'],
    ['explore --protocol memberlist --keep-going --for 10m'],
    ['explore --protocol memberlist --binary ./checkout --against v0.7.0 --for 10m'],
    ['explore --protocol dskit --faults all,-discovery', 'every kind of fault but one'],
    ['explore --program ./my-broadcast', 'your Go program'],
    ['explore --system redis --for 30m', 'a real system'],
    ['explore --system alertmanager --cluster sim --for 10m', 'a Go service in the simulator'],
    ['explore --system ./my-system.mjs --for 2h --keep-going --faults partition,kill'],
  ],
  notes: {
    Terms:
      'A trial is one random plan and its run. "pairs" are kinds of fault that were active together; "sometimes" are branches of a protocol that a search should reach.',
    Metrics:
      "With --keep-going and --out, each trial's metrics are stored. hearsay compare finds regressions between two searches with the same --seed.",
    '--against':
      'Plans are directed at the changed Go code, and run with both builds. Failures that both have are listed and pass. A new failure gives exit code 1, and a worse metric 3, once further schedules confirm it. A new failure that does not recur is flaky, and passes. If no changed line ran, or too few trials did, the exit code is 2.',
    'Exit codes': [
      '0 no violation',
      '1 violation',
      '2 a verdict is unknown, or no trial tested a claim that the flags allow',
      EXIT_HELP.usage,
      EXIT_HELP.interrupted,
    ],
  },
};

export function addExploreCommand(program: Command, io: CliIo, finish: Finish, known: ProtocolSet): void {
  const command = addCommand(program, 'explore', HELP, { ...EXPLORE_OPTIONS, ...fileOptions('explore') });
  command.action(async (flags) => {
    const {
      options,
      protocols: loaded,
      section,
    } = await withFile('explore', EXPLORE_OPTIONS, { options: flags, protocols: known }, io);
    rejectIncompatibleFlags(options);
    const { system, ...systemFlags }: SystemSearchFlags & { readonly system?: string | undefined } = options;
    if (system !== undefined && systemFlags.cluster !== 'sim')
      return finish(await exploreSystem(system, systemFlags, io));
    const { program: node, workload = 'broadcast' } = options;
    const names =
      node === undefined ? checkProtocolNames(options.protocol ?? parseProtocols('suite'), loaded) : [nodes.name];
    const builds = system === undefined && { binary: systemFlags.binary, upgradeTo: systemFlags.upgradeTo?.join(',') };
    const current = withGoBuilds(withProgram(loaded, node), { protocols: names, ...builds });
    const { against, minChange = DEFAULT_CHANGE } = options;
    const compared =
      against === undefined
        ? undefined
        : await (system === undefined
            ? protocolBuilds(against, names, current)
            : systemBuilds(against, { system, binary: systemFlags.binary }));
    // A differential search takes its plans from the old build, which is known to start.
    const protocols = compared && system === undefined ? await protocolsOf(compared.old, names) : current;
    const { kinds: faults, excluded } = systemFlags.faults ?? {};
    const protocolSpace = (): TrialSpace => ({
      protocols: names,
      ...protocols.sources.builds,
      nodes: options.members ?? (compared ? DIFFERENTIAL_MEMBERS : DEFAULT_SPACE.nodes),
      timeMs: options.time ?? DEFAULT_SPACE.timeMs,
      settings: settingsOf(options.profile) ?? (node === undefined ? DEFAULT_SPACE.settings : 'quick'),
      ...(node === undefined && (faults === undefined ? { deploys: true } : { faults })),
      ...(excluded !== undefined && { excludedFaults: excluded }),
      ...(node === undefined ? {} : { program: { workload, faults, overrides: systemFlags.set } }),
      ...(node === undefined && systemFlags.set !== undefined && { overrides: systemFlags.set }),
      ...(options.rate === undefined ? {} : { ratePerSecond: options.rate }),
    });
    const budgetMs = options.for;
    const seeds = options.runs ?? (budgetMs !== undefined ? undefined : options.plan === undefined ? 1000 : MIN_TRIALS);
    const shard = options.shard ?? { index: 1, of: 1 };
    checkShard(shard, seeds, options.seed);
    const seed = options.seed ?? generateSeed();
    const searched =
      system === undefined
        ? prepared(protocolSpace(), protocols, systemFlags)
        : await simulatedSystemSpace(system, { ...systemFlags, binary: (compared?.old ?? systemFlags).binary }, seed);
    const { expect = [] } = systemFlags;
    const space = expect.length === 0 ? searched : { ...searched, expect };
    const all = options.keepGoing === true;
    if (options.job !== undefined) {
      const { jobName, jobManifest } = await import('../explore/search-job.ts');
      const search = { space, seed, seeds, budgetMs, all, of: options.job, hearsay: HEARSAY_VERSION };
      io.stdout.write(await jobManifest(search, systemFlags.image ?? NODE_IMAGE, protocols));
      io.stderr.write(
        `seed ${seed}; when the Job has finished: ${formatCommand(`merge ${jobName(seed)}`, protocols)}\n`,
      );
      return;
    }
    const outDir = createOutDirectory(options.out);
    const threads = options.parallel ?? availableParallelism();
    const json = options.json === true;
    const search = { protocols, space, seed, seeds, budgetMs, shard, all, threads, json, outDir };
    const failsOnFlaky = options.failOnFlaky === true || section?.acceptsOldFailures === false;
    finish(
      await (compared
        ? exploreAgainst({ ...search, builds: compared }, { minChange, planFile: options.plan, failsOnFlaky }, io)
        : exploreAndShow(search, io)),
    );
  });
}

/** Stored searches call the random profile `drawn`. */
function settingsOf(profile: SystemSearchFlags['profile']): TrialSpace['settings'] | undefined {
  return profile === 'random' ? 'drawn' : profile;
}

/** Returns the space, once it is checked, its programs are built, and its custom Go services have started. */
function prepared(
  space: TrialSpace,
  { catalog, byName, analyzerDeps }: ProtocolSet,
  flags: SystemSearchFlags,
): TrialSpace {
  const faultFree = checkSpace(space, catalog);
  // A differential search builds in its threads.
  const isOwn = flags.against === undefined;
  if (isOwn) prepareLibraries(space.protocols, catalog.protocols);
  // A trial's first fault may precede the exits, which would then count as crashes.
  if (![...byName.values()].some((one) => space.protocols.includes(one.name) && isGoProtocol(one))) return space;
  const api = isOwn ? discoverApi(faultFree, analyzerDeps) : undefined;
  return { ...space, omitted: omittedFlags(flags), ...(api && { api }) };
}

function checkProtocolNames(names: readonly string[], protocols: ProtocolSet): readonly string[] {
  const all = [...protocols.byName.keys()];
  const unknown = names.find((name) => !all.includes(name));
  if (unknown === undefined) return names;
  throw unknownName('unknown --protocol', unknown, all, `use one or more of ${all.join(', ')}, or suite`);
}

/** Throws a UserError unless the shards have an explicit shared seed and this shard has at least one trial. */
function checkShard({ index, of: count }: Shard, seeds: number | undefined, seed: string | undefined): void {
  const given = `${index}/${count}`;
  if (count > 1 && seed === undefined) {
    throw new UserError('--shard needs --seed', given, 'use the same --seed for all shards');
  }
  if (seeds !== undefined && index > seeds) {
    const hint = `use at most ${seeds} shards`;
    throw new UserError(`--shard has more shards than there are trials (${seeds})`, given, hint);
  }
}
