/**
 * What a system's members are started with, on a real backend and in the simulator: versions, settings, seeds, peers
 * and commands.
 */

import { BROADCAST_WORKLOADS, claimsTotalOrder } from '../../../domain/model/claims/broadcast-claims.ts';
import { SEEDS } from '../../../domain/model/claims/conditions.ts';
import type { Plan, PlannedChannel } from '../../../domain/model/plan.ts';
import { addedMembers } from '../../../domain/model/plans/added-members.ts';
import { groupByMember } from '../../../domain/model/plans/groups.ts';
import { isShaped, regionByMember } from '../../../domain/model/plans/network.ts';
import { type NonMember, nonMembersOf } from '../../../domain/model/plans/non-members.ts';
import { isOperatorFault } from '../../../domain/model/plans/operator-steps.ts';
import { repeatsFault } from '../../../domain/model/plans/steps.ts';
import { channelAt, declarationAt, ownSettings, type Upgradable } from '../../../domain/model/plans/upgrade.ts';
import { formatExitReason } from '../../../domain/model/recorded/exit-reason.ts';
import type { Access, AnySystem, Member, MemberCommand } from '../../../domain/model/system.ts';
import { dependencyNamesOf, type SystemWith } from '../../../domain/model/systems/system-capabilities.ts';
import type { AddedMember } from '../../../impl/protocol.ts';
import type { Version } from '../../../nemesis/contract/nemesis.ts';
import { hitsColdStart } from '../../../nemesis/discovery.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { mask } from '../../../util/mask.ts';
import type { Backend } from '../../clusters/common/backend.ts';
import type { Launch } from '../../clusters/common/deployment.ts';
import { errorLineOf } from '../../clusters/common/member-process.ts';
import { toAdapterMember, withEach } from '../adapter-member.ts';
import { commandOf } from '../member-command.ts';
import { type Prepared, preparedFor } from '../prepare-cluster.ts';
import type { DriverCommand } from './run-driver.ts';
import { SystemSeeds } from './system-seeds.ts';

const MAX_LINE_LENGTH = 200;

type Adapter = SystemWith<'core' | 'preparation' | 'formation' | 'administration' | 'guarantees'> &
  Pick<AnySystem, 'settings'>;
type Addresses = Pick<Backend, 'addressOf' | 'replace'>;

export interface MemberStart {
  readonly member: Member;
  readonly command: MemberCommand;
  /**
   * The `discovery` fault that changed the member's seeds. It has an effect only if the adapter made another command of
   * them.
   */
  readonly seedFault?: { readonly id: string; readonly isAffected: boolean } | undefined;
  /** Returns the driver's first command for this boot, with the addresses that members have by then. */
  registration(): Omit<DriverCommand, 'boot'>;
}

interface MemberOptions extends Pick<DriverCommand, 'pacedWithinMs'> {
  readonly isReal?: boolean;
  readonly isAlwaysByName?: boolean;
}

export class SystemMembers {
  readonly seeds: SystemSeeds;
  readonly #plan: Plan;
  readonly #isRepeated: boolean;
  readonly #isReal: boolean;
  readonly #pacedWithinMs: number | undefined;
  readonly #system: Upgradable<Adapter>;
  readonly #addresses: Addresses;
  readonly #access: Access | undefined;
  readonly #prepared: Prepared;
  readonly #startSteps: StartSteps;
  readonly #nonMembers: ReadonlyMap<string, NonMember>;
  readonly #added: readonly AddedMember[];
  readonly #regions: ReadonlyMap<string, string>;
  readonly #groups: ReadonlyMap<string, string>;
  /** The members that did not exist at the latest launch. */
  #absent: ReadonlySet<string>;
  /** The version of each member's latest process. */
  readonly #versions = new Map<string, Version>();

  constructor(
    plan: Plan,
    system: Upgradable<Adapter>,
    addresses: Addresses,
    access?: Access,
    prepared: Prepared = {},
    { isReal = false, isAlwaysByName = false, pacedWithinMs }: MemberOptions = {},
  ) {
    this.#plan = plan;
    this.#isRepeated = repeatsFault(plan);
    this.#isReal = isReal;
    this.#pacedWithinMs = pacedWithinMs;
    this.#system = system;
    this.#addresses = addresses;
    this.#access = access;
    this.#prepared = prepared;
    this.#nonMembers = new Map(nonMembersOf(plan).map((one) => [one.name, one]));
    this.#regions = regionByMember(plan);
    this.#groups = groupByMember(plan);
    this.#added = addedMembers(plan);
    this.#absent = new Set(this.#added.map(({ name }) => name));
    this.#startSteps = new StartSteps(system);
    this.seeds = new SystemSeeds(plan, system, (name) => addresses.addressOf(name).host, isAlwaysByName);
  }

  /** Call once for each process, before it starts. Throws a UserError if the adapter's `command` fails. */
  launch({ member: name, life, restore, version = 'old', options, activeFaults }: Launch): MemberStart {
    const { kind, original } = this.#nonMembers.get(name) ?? {};
    if (original !== undefined) return this.#launchCopy(name, original, kind === 'twin', life);
    this.#absent = new Set(options?.absent ?? this.#absent);
    this.#versions.set(name, version);
    if (restore && options?.address === undefined && this.#channelOf(name)?.settings.newAddressAtReturn === true)
      this.#addresses.replace?.(name, undefined);
    const plain = this.memberOf(name, restore);
    const step = this.#startSteps.of(plain, activeFaults);
    const member = { ...plain, step };
    this.seeds.launched(name);
    const registration = () => this.#registrationOf({ ...this.memberOf(name, restore), step }, life);
    return { member, ...this.#commandOf(member), registration };
  }

  /** To the adapter, a copy is its original after a restart. Clients reach even a twin at an address of its own. */
  #launchCopy(copy: string, original: string, sharesAddress: boolean, life: number): MemberStart {
    const restarted = this.memberOf(original, true);
    const moved = (): Member => ({ ...restarted, address: this.#addresses.addressOf(copy).host });
    const member = sharesAddress ? restarted : moved();
    return {
      member,
      ...this.#commandOf(member),
      registration: () => ({ ...this.#registrationOf(moved(), life), copy }),
    };
  }

  #registrationOf(member: Member, life: number): Omit<DriverCommand, 'boot'> {
    return {
      member,
      absent: [...this.#absent].map((other) => ({
        name: other,
        address: this.#addresses.addressOf(other).host,
        ...(this.#groups.has(other) && { group: this.#groups.get(other) }),
        ...(this.#regions.has(other) && { region: this.#regions.get(other) }),
      })),
      groups: this.#plan.groups,
      life,
      ...(this.#versions.get(member.name) === 'new' && { isNewVersion: true }),
      viewEveryMs: this.#plan.viewEveryMs,
      pacedWithinMs: this.#pacedWithinMs,
      data: this.#plan.systemData && {
        ...this.#plan.systemData,
        healAtMs: this.#plan.closing.healAtMs,
        hasSteps: this.#plan.steps && true,
        isRepeated: this.#isRepeated,
      },
      ...(this.#plan.workloads.some((load) => BROADCAST_WORKLOADS.includes(load.name)) && { hasBroadcasts: true }),
      ...(this.#plan.steps && this.#plan.network.regions === undefined && { needsOnlyPairTotals: true }),
      ...(claimsTotalOrder(this.#system) && { isOrdered: true }),
      messageBytes: this.#channelOf(member.name)?.messageBytes,
      // Stored plans without a network must keep their simulated histories.
      capsWarmUp: this.#isReal || isShaped(this.#plan),
      isColdStart: this.#plan.faults.some(hitsColdStart),
    };
  }

  #commandOf(healthy: Member): Pick<MemberStart, 'command' | 'seedFault'> {
    const system = this.#adapterOf(healthy.name);
    if (healthy.isForeign === true) return { command: commandOf(system, { ...healthy, seeds: [] }) };
    const { member, fault } = this.seeds.atStart(healthy, system);
    const command = commandOf(system, member);
    if (fault === undefined) return { command };
    const unaffected = commandOf(system, { ...healthy, seeds: healthy.others.slice(0, SEEDS) });
    return { command, seedFault: { id: fault, isAffected: JSON.stringify(command) !== JSON.stringify(unaffected) } };
  }

  #adapterOf(member: string): Adapter {
    return declarationAt(this.#system, this.#versions.get(member));
  }

  /** Returns the system's channel with the settings and the configuration of the member's version. */
  #channelOf(member: string): PlannedChannel | undefined {
    const channel = this.#plan.channels.find(({ protocol }) => protocol === this.#system.name);
    const own = channel && channelAt(channel, this.#versions.get(member) ?? 'old');
    const adapter = this.#adapterOf(member);
    return own && adapter !== this.#system ? { ...own, settings: ownSettings(adapter, own.settings) } : own;
  }

  /** Builds the adapter's `Member`, with the current addresses of the members that exist. */
  memberOf(name: string, isRestart: boolean): Member {
    const [plan, access] = [this.#plan, this.#access];
    const members = plan.members.map((member) => {
      const { host: address, remote } = this.#addresses.addressOf(member.name);
      return { name: member.name, address, ...remote };
    });
    const { settings, config, options } = this.#channelOf(name) ?? {};
    // Only members that hearsay did not start have `access`.
    const servers = access === undefined ? dependencyNamesOf(this.#system) : [];
    const shared = {
      config: config?.lines,
      prepared: preparedFor(this.#prepared, servers.includes(name) ? 'new' : this.#versions.get(name)),
      ...(servers.length > 0 && {
        dependencies: Object.fromEntries(servers.map((each) => [each, this.#addresses.addressOf(each).host])),
      }),
    };
    const isForeign = this.#nonMembers.get(name)?.kind === 'foreign';
    if (isForeign || servers.includes(name)) {
      const alone = { members: [{ name, address: this.#addresses.addressOf(name).host }] };
      return {
        ...toAdapterMember(alone, name, settings, access),
        ...shared,
        isBack: false,
        ...(isForeign && { isForeign, prepared: this.#prepared.foreign?.get(name) }),
        ...(isForeign && plan.groups && { group: plan.groups[0]?.name }),
      };
    }
    const placed = withEach('region', toAdapterMember({ members }, name, settings, access), this.#regions);
    const member = withEach('group', placed, this.#groups);
    const added = this.#added.find((candidate) => candidate.name === name);
    return {
      ...member,
      others: member.others.filter((other) => !this.#absent.has(other.name)),
      ...shared,
      ...(options && { options }),
      isBack: isRestart,
      ...(added && { isAdded: true, replaces: added.replaces }),
    };
  }
}

/** Returns the reason of an exit for the history. `output` is what the process wrote, if that is known. */
export function explainExit(
  { endsOnPurpose }: SystemWith<'guarantees'>,
  exitStatus: string,
  output: string | undefined,
): string {
  const shutdownLine = endsOnPurpose === undefined ? undefined : findLine(output ?? '', endsOnPurpose);
  if (shutdownLine !== undefined) return formatExitReason({ cause: 'downed', detail: shutdownLine });
  const line = output === undefined ? 'nothing, because its log is gone' : errorLineOf(output);
  return `${exitStatus}; its log says: ${line}`;
}

/** Returns the first line that matches `pattern`, without the prefix (time, source location) before the match. */
function findLine(output: string, pattern: RegExp): string | undefined {
  const found = output.split('\n').find((line) => pattern.test(line));
  // A checker reads the words of this line, so it is not masked as a quote.
  return found && mask(found.slice(found.search(pattern))).slice(0, MAX_LINE_LENGTH);
}

/** Finds the operator step that a member's start is part of, such as taking over the place of a dead member. */
export class StartSteps {
  readonly #steps: NonNullable<AnySystem['operatorSteps']>;
  /** Each member's address at its latest start. */
  readonly #addresses = new Map<string, string>();
  /**
   * By group, or else by fault, and by member: the address of the replaced member, which stays the same for a retry.
   */
  readonly #replaced = new Map<string, string | undefined>();

  constructor({ operatorSteps = {} }: Pick<AnySystem, 'operatorSteps'>) {
    this.#steps = operatorSteps;
  }

  /** Call at each start of a member, with the faults that are active then. */
  of({ name, address }: Pick<Member, 'name' | 'address'>, active: readonly PlannedFault[] = []): Member['step'] {
    const fault = active
      .filter(isOperatorFault)
      .findLast(({ step, targets }) => this.#steps[step]?.timing === 'at-start' && targets.includes(name));
    const replaces = fault?.replaces ?? name;
    const key = `${fault?.group ?? fault?.id} ${replaces}`;
    if (fault !== undefined && !this.#replaced.has(key)) this.#replaced.set(key, this.#addresses.get(replaces));
    this.#addresses.set(name, address);
    if (fault === undefined) return undefined;
    return {
      name: fault.step,
      fault: fault.id,
      replaces: { name: replaces, address: this.#replaced.get(key) ?? address },
    };
  }
}
