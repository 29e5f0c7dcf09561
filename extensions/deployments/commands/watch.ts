/** `hearsay watch`: reports when the members of a running cluster disagree about who is alive. It is read-only. */

import { randomBytes } from 'node:crypto';
import { lookup } from 'node:dns/promises';
import type { Command } from '@commander-js/extra-typings';
import { conditionsOf } from '../../../domain/model/claims/conditions.ts';
import { unreadCaveats, unreadThatMatter } from '../../../domain/model/claims/unread-settings.ts';
import type { PlannedChannel } from '../../../domain/model/plan.ts';
import type { Access, AnySystem } from '../../../domain/model/system.ts';
import { toAdapterMember } from '../../../harness/adapters/adapter-member.ts';
import type { WatchCommand } from '../../../harness/adapters/driver/driver-commands.ts';
import { onReport } from '../../../harness/adapters/driver/driver-lines.ts';
import type { MemberPollResult } from '../../../harness/adapters/driver/watch-members.ts';
import { errorCode } from '../../../harness/app/execution/files.ts';
import type { ReportedSettings } from '../../../harness/app/options/attached-settings.ts';
import { readCredentials } from '../../../harness/app/options/credentials.ts';
import { duration, parsed } from '../../../harness/app/options/option-kinds.ts';
import { reworded, shared } from '../../../harness/app/options/run-options.ts';
import { pickSubjectFlags } from '../../../harness/app/options/run-request.ts';
import { createRegistry } from '../../../harness/app/registry.ts';
import { resolveSystem } from '../../../harness/app/systems/real-system.ts';
import { paragraphs, resultLine } from '../../../harness/app/text/terminal-text.ts';
import { addCommand, type CommandHelp, EXIT_HELP } from '../../../harness/cli/common/help.ts';
import type { CliIo, Finish } from '../../../harness/cli/common/io.ts';
import { jsonOutput } from '../../../harness/cli/common/json-output.ts';
import { BASE_REQUEST } from '../../../harness/cli/common/plan-request.ts';
import type { WatchedCluster } from '../../../harness/clusters/common/backend.ts';
import { trapInterrupt } from '../../../harness/host/interrupt.ts';
import { programPath } from '../../../harness/host/program-path.ts';
import { makePlan } from '../../../harness/plan/make-plan.ts';
import type { SettingOverride } from '../../../harness/plan/plan-request.ts';
import { localShell } from '../../../nemesis/linux/shell.ts';
import { excerpt, UserError } from '../../../util/errors.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { mask } from '../../../util/mask.ts';
import { querySettings } from '../subject/query-members.ts';
import { Agreement } from '../watch/agreement.ts';
import { parseMembers } from '../watch/parse-members.ts';
import { ResponseTracker } from '../watch/response-tracker.ts';
import { RoleTracker } from '../watch/role-tracker.ts';

const HELP: CommandHelp = {
  description:
    "Poll each member's view twice a second, and report which members disagree, and for how long. Writes nothing to the cluster.",
  examples: [
    ['watch --system redis --attach shop', 'the Compose project "shop"'],
    ['watch --system redis --attach shop --for 10m', 'in a script'],
    ['watch --system serf --addresses node-a:7373,node-b:7373'],
  ],
  notes: {
    Access:
      "HEARSAY_USERNAME and HEARSAY_PASSWORD hold the credentials. HEARSAY_CA, the CA file for the members' certificates, turns on TLS.",
    'Exit codes': [
      '0 all members agree at the end',
      "1 they disagree for longer than the system's bound",
      '2 a member did not respond or was not polled, or the disagreement is too recent',
      EXIT_HELP.usage,
      '69 no member is reachable',
    ],
  },
};

const OPTIONS = {
  system: {
    ...shared('system').system,
    help: 'what the members run: a built-in system, or your adapter',
    isRequired: true as const,
  },
  ...shared('attach', 'context', 'namespace'),
  addresses: parsed('<list>', parseMembers, "instead of --attach: the members' client addresses, as host:port"),
  for: duration({ min: 1000 }, 'stop after this time (default: at Ctrl-C)'),
  ...reworded({
    set: 'a setting that cannot be read, such as redis.nodeTimeoutMs=5000; repeatable',
    dockerHost: 'with --attach: the Docker engine (default: as docker)',
  }),
  ...shared('json'),
};

export function addWatchCommand(program: Command, streams: CliIo, finish: Finish): void {
  addCommand(program, 'watch', HELP, OPTIONS).action(
    async ({ addresses: members, for: forMs, set = [], json, ...options }) => {
      const { io, printJson } = jsonOutput(streams, json);
      if ((members === undefined) === (options.attach === undefined)) {
        const hint = 'add --attach PROJECT, or --addresses HOST:PORT,...';
        throw new UserError('watch needs either --attach or --addresses', undefined, hint);
      }
      const { only: system, attached } = await resolveSystem(options.system, pickSubjectFlags(options));
      if (system.role === 'dissemination')
        throw new UserError('watch needs the views of members', options.system, "add view() to the adapter's client");
      const access = readCredentials(io.environment, system);
      // Printed first, because the first watch on an engine builds an image, which may take a minute.
      if (attached !== undefined) io.stdout.write(`${mask(attached.describeMembers())}\n`);
      const watched = await (attached?.watch() ?? watchFromHost(options.system, members ?? []));
      const reported = await (attached?.readSettings(watched) ?? querySettings(system, watched, access));
      const result = await watchCluster({ system, access, watched, reported, set, forMs }, io);
      printJson({ system: system.name, members: watched.members.map(({ name }) => name), ...result });
      finish(result.exitCode);
    },
  );
}

async function watchFromHost(system: string, named: WatchedCluster['members']): Promise<WatchedCluster> {
  const members = await Promise.all(
    named.map(async (member) => ({ ...member, address: await resolveHost(member.address) })),
  );
  const driver = localShell().start([process.execPath, programPath('driver.js'), system, 'attached']);
  return { driver, members, end: () => driver.stop() };
}

/** Resolves a host name, because members list each other by IP address. */
async function resolveHost(host: string): Promise<string> {
  try {
    return (await lookup(host, { family: 4 })).address;
  } catch (error) {
    throw new UserError(
      '--addresses names a host without an IPv4 address',
      host,
      `check the name (${errorCode(error)})`,
    );
  }
}

const CHECK_INTERVAL_MS = 1000;
/** Minimum cluster size for computing bounds. Fewer members can be watched, but some systems reject a smaller plan. */
const MIN_MEMBERS = 3;

interface WatchSession {
  readonly system: AnySystem;
  readonly access: Access;
  readonly watched: WatchedCluster;
  readonly reported: ReportedSettings;
  readonly set: readonly SettingOverride[];
  readonly forMs: number | undefined;
}

interface WatchResult {
  readonly summary: string;
  /** What was reported along the way, each with its time in ISO 8601. */
  readonly events: readonly { readonly at: string; readonly text: string }[];
  readonly caveats: readonly string[];
  readonly exitCode: number;
}

/** Watches until the time is up or the user interrupts. */
async function watchCluster(
  { system, access, watched, reported, set, forMs }: WatchSession,
  io: CliIo,
): Promise<WatchResult> {
  const { driver, members } = watched;
  const nodes = Math.max(members.length, MIN_MEMBERS);
  const { settings, boundMs, caveats } = settingsAndBound(system, nodes, reported, set);
  const startMs = performance.now();
  const names = members.map(({ name }) => name);
  const responses = new ResponseTracker(names, startMs);
  const agreement = new Agreement(responses, system);
  const roles = new RoleTracker(responses, system.name);
  let hasResponse = false;
  let problem: string | undefined;
  /** Members whose refused connection has already been reported. */
  const refusalReported = new Set<string>();
  const events: WatchResult['events'][number][] = [];
  const log = (update: string | undefined): void => {
    if (update === undefined) return;
    events.push({ at: new Date().toISOString(), text: mask(update) });
    io.stdout.write(`${new Date().toLocaleTimeString('sv')} ${mask(update)}\n`);
  };
  watched.onReplaced = (member, address) => log(`${member} was replaced: its address is now ${address}`);
  onReport(driver, (reading: MemberPollResult) => {
    // Ignore a late response to the settings query.
    if (reading.member === undefined) return;
    if (reading.view !== undefined) hasResponse = true;
    else if (reading.problem !== undefined) problem = `${reading.member}: ${excerpt(reading.problem)}`;
    const unreported = members.find(({ name }) => name === reading.member && !refusalReported.has(name));
    if (reading.problem !== undefined && reading.problem === unreported?.ifRefused) {
      refusalReported.add(reading.member);
      log(problem);
    }
    const nowMs = performance.now();
    responses.record(reading, nowMs);
    roles.record(reading, nowMs);
    log(agreement.check(nowMs));
  });
  const checkTimer = setInterval(() => {
    const nowMs = performance.now();
    log(agreement.check(nowMs));
    for (const update of roles.check(nowMs)) log(update);
  }, CHECK_INTERVAL_MS);
  const targets = names.map((name) => toAdapterMember(watched, name, settings, access));
  driver.write(JSON.stringify({ watch: targets } satisfies WatchCommand));
  const interruption = trapInterrupt();
  let timer: NodeJS.Timeout | undefined;
  const driverOutput = await Promise.race([
    driver.ended,
    new Promise<undefined>((resolve) => {
      interruption.signal.addEventListener('abort', () => resolve(undefined));
      if (forMs !== undefined) timer = setTimeout(resolve, forMs, undefined);
    }),
  ]);
  clearTimeout(timer);
  clearInterval(checkTimer);
  interruption.end();
  const endMs = performance.now();
  await watched.end();
  if (driverOutput !== undefined)
    throw new UserError('the process that polls the members exited', driverOutput, 'try again');
  if (!hasResponse && problem !== undefined) {
    io.stdout.write(paragraphs(`unavailable: no member responded; ${problem}`));
    return { summary: problem, events, caveats: [], exitCode: EXIT.unavailable };
  }
  const { text: views, exitCode } = agreement.end(endMs, boundMs);
  const text = mask(views);
  const outageText = roles.end();
  if (outageText !== undefined) io.stdout.write(paragraphs(outageText));
  const reason = RESULT_TEXTS[exitCode] ?? 'not enough evidence of agreement';
  io.stdout.write(paragraphs(...caveats, text, resultLine(exitCode, `${reason};`)));
  return { summary: outageText === undefined ? text : `${outageText}\n${text}`, events, caveats, exitCode };
}

const RESULT_TEXTS: Readonly<Record<number, string>> = {
  [EXIT.ok]: 'all members agree',
  [EXIT.invalid]: 'members disagree for longer than the convergence bound',
};

/**
 * Returns the members' settings and the convergence bound that the system claims for them, unless it rests on an unread
 * setting.
 */
function settingsAndBound(
  system: AnySystem,
  nodes: number,
  reported: ReportedSettings,
  set: readonly SettingOverride[],
) {
  const overrides = reported.overrides(set);
  const seed = randomBytes(4).toString('hex');
  const request = { seed, nodes, timeMs: 1000, protocols: [system.name], overrides, workloads: ['membership'] };
  const plan = reported.record(makePlan({ ...BASE_REQUEST, ...request }, createRegistry(system).catalog), set);
  const channel = plan.channels[0] as PlannedChannel;
  const boundOf = (one: PlannedChannel): number =>
    system.bounds(one.settings, conditionsOf({ ...plan, channels: [one] }, 'docker')).convergenceMs ?? 0;
  const unread = unreadThatMatter(channel, system, (other) => boundOf(other) > boundOf(channel));
  const boundMs = unread.length === 0 ? boundOf(channel) : undefined;
  return { settings: channel.settings, boundMs, caveats: unreadCaveats(channel, unread) };
}
