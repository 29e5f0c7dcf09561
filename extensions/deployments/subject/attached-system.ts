/** `--attach`: the system under test is already running in the user's containers. */

import { randomBytes } from 'node:crypto';
import { rolesOf } from '../../../domain/model/claims/declarations.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { AnySystem } from '../../../domain/model/system.ts';
import { commandPrefix } from '../../../harness/app/execution/self-command.ts';
import type { AttachFlags } from '../../../harness/app/extension-points.ts';
import { ReportedSettings } from '../../../harness/app/options/attached-settings.ts';
import { readCredentials } from '../../../harness/app/options/credentials.ts';
import { aliasesOf } from '../../../harness/app/options/member-aliases.ts';
import { createRegistry } from '../../../harness/app/registry.ts';
import { unidentified } from '../../../harness/app/subjects/identity/build-inputs.ts';
import type { RestorationSummary, SystemSubject } from '../../../harness/app/subjects/subject.ts';
import { createOpenSystem } from '../../../harness/app/systems/open-system.ts';
import type { WatchedCluster } from '../../../harness/clusters/common/backend.ts';
import { isPacketFault } from '../../../nemesis/linux/unsupported.ts';
import { withImage } from '../../../reports/system-version.ts';
import { UserError } from '../../../util/errors.ts';
import { names, plural } from '../../../util/format.ts';
import { shellQuote } from '../../../util/shell-quote.ts';
import { checkKills, checkPlan, checkReplacements, unsafeParts, withRecreations } from '../attached/check-run.ts';
import {
  checkDataLoss,
  checkExpectedState,
  dataLossCaveats,
  isVolatile,
  killsMembers,
  type Storage,
  storageOf,
} from '../attached/data-safety.ts';
import { type FoundMembers, findMembers } from '../attached/find-members.ts';
import { rolloutDefaultsOf } from '../attached/graceful-stops.ts';
import { lifecycleCaveats } from '../attached/lifecycle-caveats.ts';
import { type ClientContainer, clientsOf, resolveEndpoints } from '../attached/member-endpoints.ts';
import { attachedBackend } from '../attached/open-attached.ts';
import type { Restoration } from '../attached/restoration.ts';
import { isRestored, type RestorationResult } from '../attached/restoration.ts';
import { type AttachTarget, refuseProduction, resolveAttachTarget } from './attach-target.ts';
import { queryDataDirectories, querySettings } from './query-members.ts';
import type { RejoinRequest } from './rejoin-pods.ts';

/** Read-only by default: clients write only if `--workload` requests it. */
const WORKLOADS = ['membership'];
const READ_ONLY_NOTE =
  'clients only read the membership; with --workload register they also write and read test keys, and delete them afterwards';
const BYPASS_HINT = "have members announce and use their own containers' IPv4 addresses, or use --kill or --pause";
const MAX_NAMES = 20;

/** Switches that the repeat command keeps. Consent to production or data loss is deliberately not carried over. */
const REPEATED_SWITCHES = {
  allowUnconverged: '--allow-unconverged',
  partitionClients: '--partition-clients',
  ipv4Only: '--ipv4-only',
} as const;

function describeFound({ members, others }: FoundMembers, clients: readonly ClientContainer[]): string {
  const isolated = clients.map(({ name, pairedMember }) => `${name} with ${pairedMember}`);
  const untouched = others
    .filter(({ id }) => clients.every((client) => client.id !== id))
    .map(({ name, state }) => (state === 'running' ? name : `${name} (${state})`));
  const all = members.map(({ name }) => name);
  return [
    names(all, MAX_NAMES),
    ...(isolated.length === 0 ? [] : [`partitioned together: ${names(isolated, MAX_NAMES)}`]),
    ...(untouched.length === 0 ? [] : [`unaffected: ${names(untouched, MAX_NAMES)}`]),
  ].join('; ');
}

/** Says how to narrow a whole Compose project down, since another service may run the same program, such as `node`. */
function selectionHintOf(selector: string, { services }: FoundMembers): string | undefined {
  if (services.length < 2 || selector.includes(':')) return undefined;
  return `if a service is not a member, omit it from --attach ${selector}:${services.join()}`;
}

/** Finds the members that match `attachSpec`, the `--attach` argument. Rejects with a UserError if there are none. */
export async function attachedSystem(
  system: AnySystem,
  systemSpec: string,
  attachSpec: string,
  options: AttachFlags,
): Promise<SystemSubject> {
  const { allowUnconverged: anyway = false, allowDataLoss, ipv4Only } = options;
  const runId = randomBytes(4).toString('hex');
  const target = await resolveAttachTarget(attachSpec, runId, { ...options, port: system.clientPort });
  const { platform, cluster, unit, kubernetes, selector } = target;
  const found = await findMembers(platform, selector, system);
  const { members } = found;
  const selectionHint = unit === 'container' ? selectionHintOf(selector, found) : undefined;
  const clients = options.partitionClients === true ? clientsOf(found) : [];
  const registry = createRegistry(system);
  const credentials = () => readCredentials(process.env, system);
  const restorations: Restoration[] = [];

  const watch = async (): Promise<WatchedCluster> => {
    if (target.watch !== undefined) return target.watch(systemSpec, members);
    const { networks, endpoints } = resolveEndpoints(members);
    const { program, end } = await platform.startDriver(systemSpec, networks, false, []);
    return { driver: program, members: endpoints, end };
  };
  const whileWatching = async <T>(query: (watched: WatchedCluster) => Promise<T>): Promise<T> => {
    const watched = await watch();
    return query(watched).finally(() => watched.end());
  };

  /** Storage by member name, read lazily. */
  let storages: ReadonlyMap<string, Storage> | undefined;
  const readStorages = async (watched?: WatchedCluster): Promise<ReadonlyMap<string, Storage>> => {
    if (storages !== undefined) return storages;
    const canQuery = system.readDataDirectory !== undefined;
    if (canQuery && watched === undefined) return whileWatching(readStorages);
    const directories = canQuery && watched !== undefined ? await queryDataDirectories(watched, credentials()) : {};
    const entries = members.map(async (member) => {
      const directory = directories[member.name] ?? member.dataDirectory;
      return [member.name, storageOf(await platform.mountsOf(member), directory)] as const;
    });
    storages = new Map(await Promise.all(entries));
    return storages;
  };
  const areVolatile = (): boolean =>
    platform.replace !== undefined && storages !== undefined && [...storages.values()].every(isVolatile);

  let reported: ReportedSettings | undefined;
  const readBeforePlanning = async (): Promise<ReportedSettings> => {
    if (system.readSettings === undefined) {
      await readStorages();
      return new ReportedSettings(
        system,
        members.map(({ settings = {} }) => ({ settings })),
      );
    }
    return whileWatching(async (watched) => {
      const settings = await querySettings(system, watched, credentials(), members);
      await readStorages(watched);
      return settings;
    });
  };

  let bypass: string | undefined;
  const checkFaults = async (requested: Plan): Promise<void> => {
    const plan = withRecreations(platform, requested, members);
    checkPlan(plan, system, members);
    const missed = bypass && plan.faults.find(isPacketFault);
    if (missed) throw new UserError(`${bypass}, so packet faults would miss it`, `--${missed.type}`, BYPASS_HINT);
    if (!plan.faults.some(killsMembers)) return;
    await checkKills(platform, plan, members);
    await checkReplacements(platform, plan, members);
    checkExpectedState(plan, await readStorages());
    if (allowDataLoss !== true) checkDataLoss(plan, system, await readStorages());
  };

  const describeMembers = (): string =>
    `${system.name} in your ${unit}s (${target.description}): ${describeFound(found, clients)}`;
  const rejoinArgs = ({ channels }: Plan): readonly string[] => {
    const { settings = {} } = channels.find(({ protocol }) => protocol === system.name) ?? {};
    const request: RejoinRequest = { given: systemSpec, wanted: selector, kubernetes, count: members.length, settings };
    return ['clean', '--reunite', JSON.stringify(request)];
  };
  const switches = Object.entries(REPEATED_SWITCHES).flatMap(([name, flag]) =>
    options[name as keyof typeof REPEATED_SWITCHES] ? flag : [],
  );
  const images = [...new Set(members.flatMap(({ image }) => image ?? []))];
  return {
    kind: 'attached',
    only: system,
    choices: registry.catalog,
    registry,
    clusters: [cluster],
    simulation: { isSimulated: false },
    flags: [...options.flags, '--attach', selector, ...switches, ...target.flags],
    identity: {
      version: async () => (images.length === 0 ? undefined : withImage(system.name, images.join(', '))),
      inputs: () => [unidentified('cluster', selector)],
    },
    describe: async (plan) =>
      [
        describeMembers(),
        ...dataLossCaveats(withRecreations(platform, plan, members), system, storages ?? new Map()),
        ...lifecycleCaveats(members, plan.faults),
      ].join('; '),
    defaults: {
      nodes: members.length,
      names: members.map(({ name }) => name),
      aliases: aliasesOf(members, rolesOf([system])),
      workloads: WORKLOADS,
      timeMs: system.usualTimeMs,
      hasFixedTimes: true,
      profile: 'default',
      cluster,
      // A getter, because storage is known only after `readSettings`, which runs before planning.
      get isVolatile() {
        return areVolatile();
      },
      rollout: rolloutDefaultsOf(members),
      notes: { workloads: READ_ONLY_NOTE },
    },
    async open() {
      if (options.yes !== true) refuseProduction(target);
      const opened = attachedBackend({
        system,
        systemSpec,
        members,
        anyway,
        ipv4Only,
        connect: target.connect,
        checkFaults,
        partitionedClients: clients,
        rejoinArgs: system.reunite === undefined ? undefined : rejoinArgs,
        onBypass: (description) => (bypass = description),
        onConnect: (restoration) => restorations.push(restoration),
      });
      return createOpenSystem(system, systemSpec, opened, {
        attached: { anyway, access: credentials(), selectionHint },
      });
    },
    attached: {
      describeMembers: () => [describeMembers(), selectionHint ?? []].flat().join('\n'),
      unsafeParts: (plan) => unsafeParts(withRecreations(platform, plan, members), system),
      checkFaults,
      faultCaveats: (faults) => lifecycleCaveats(members, faults),
      watch,
      async readSettings(watched) {
        reported = await (watched === undefined
          ? readBeforePlanning()
          : querySettings(system, watched, credentials(), members));
        return reported;
      },
      reportedSettings: () => reported,
      restoration: async () => summarizeRestoration(await Promise.all(restorations.map((one) => one.finish())), unit),
    },
  };
}

/**
 * The final output line of a command that injected faults into an attached cluster. Summarizes the `results` of all
 * runs, given in order. Returns undefined if no run touched the cluster.
 */
export function summarizeRestoration(
  results: readonly RestorationResult[],
  unit: AttachTarget['unit'],
): RestorationSummary | undefined {
  // The last run that restored the containers also removed anything that earlier runs left in them.
  const result =
    results.findLast(({ containers }) => containers > 0) ?? results.find(({ problems }) => problems.length > 0);
  if (result === undefined) return undefined;
  const { containers, hadInjector, problems, cleanCommand } = result;
  if (isRestored(result)) {
    const readBack = hadInjector ? '; verified: no rule, qdisc or stopped process left' : '';
    return { isRestored: true, text: `restored: ${plural(containers, unit)} running${readBack}` };
  }
  const next =
    cleanCommand === undefined
      ? `see ${unit === 'pod' ? 'kubectl get pods --output wide' : 'docker ps --all'}`
      : `to restore, run: ${commandPrefix()} ${cleanCommand.map(shellQuote).join(' ')}`;
  return { isRestored: false, text: `NOT RESTORED: ${problems.join('; ')}; ${next}` };
}
