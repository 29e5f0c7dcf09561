/**
 * A rolling restart or upgrade. It is planned as a chain of `restart` faults or, with new names, of `remove` and `add`
 * faults.
 */

import { UserError, unknownName } from '../util/errors.ts';
import { parseDuration } from '../util/units.ts';
import { addressesFrom } from './addresses.ts';
import { faultId, namer } from './arguments.ts';
import type { FaultWithoutId, NemesisContext, RequestedNemesis, Version } from './contract/nemesis.ts';
import { DEFAULT_GRACE_MS, type RestartFault } from './restart.ts';
import { type AddFault, checkFits, type RemoveFault, STEP_MS } from './scale.ts';
import { compile, inWindows, lasting, type Schedule, separated, sequence, sleep, untilReady } from './schedule.ts';
import { inGroupOrder, TARGET_NAME } from './targets.ts';

const SWITCHES = ['ungated', 'hold', 'rollback', 'same-address', 'new-names', 'reuse-addresses', 'extend'] as const;

export interface RolloutArgument {
  /** How many members restart at a time. */
  readonly batch: number;
  /** The members, in order. If empty: all, group by group, each from the last to the first. */
  readonly names: readonly string[];
  readonly switches: readonly (typeof SWITCHES)[number][];
  readonly minReadyMs: number;
}

type RolloutFault = RestartFault | AddFault | RemoveFault;
type Steps = Schedule<FaultWithoutId<RolloutFault>>;

const USAGE = `write a batch size, member names, min-ready=10s, or ${SWITCHES.join(', ')}, separated by commas`;

export const rollout: RequestedNemesis<RolloutFault, RolloutArgument> = {
  type: 'rollout',
  summary: 'rolling restart with SIGTERM; see hearsay list rollout',
  flag: '--rollout [options]',
  doc:
    'restarts members gracefully as a StatefulSet does: from the last to the first, at new addresses, each when the ' +
    'ones before are ready. Options, separated by commas: a batch size (2); members, in order (n1,n2); min-ready=10s, ' +
    'to wait longer; ungated, to wait only until the process has started; hold, to stop halfway; rollback, to undo ' +
    'it afterwards; extend, to go on beyond --time until it is done; same-address; new-names, as in a Deployment; reuse-addresses, to give each process the address that the step before freed (a batch swaps addresses)',
  family: 'process',
  needs: ['kill'],
  defaultWindow: [0.1, 0.8],
  heal: 'members that are down are restarted; steps that have not begun are dropped',
  hasOwnTargets: true,
  fallbacks: { 'new-address': 'same-address' },
  parse: parseRollout,
  deployment: {
    steps({ batch, names, switches }, members) {
      const passes = switches.includes('rollback') ? 2 : 1;
      return passes * Math.ceil(reached(names.length || members, switches) / batch);
    },
    waitMs: ({ minReadyMs }) => minReadyMs,
    extendsTime: ({ switches }) => switches.includes('extend'),
  },
  modifiers: () => ['--grace', '--restart-without-state'],
  plan: planRollout,
};

function parseRollout(text: string | true): RolloutArgument {
  const parts = text === true ? [] : text.split(',').map((part) => part.trim());
  const names: string[] = [];
  let [batch, minReadyMs] = [1, 0];
  const duplicate = parts.find((part, index) => parts.indexOf(part) !== index);
  if (duplicate !== undefined) throw new UserError(`--rollout has ${duplicate} twice`, String(text), 'write it once');
  if (parts.filter((part) => /^\d+$/.test(part)).length > 1)
    throw new UserError('--rollout has several batch sizes', String(text), 'write one, or member names such as n2,n3');
  for (const part of parts) {
    if (/^[1-9]\d{0,3}$/.test(part)) batch = Number(part);
    else if (part.startsWith('min-ready=')) {
      minReadyMs = parseDuration(part.slice('min-ready='.length), 'min-ready', { suggestedUnit: 's', max: 3_600_000 });
    } else if (!TARGET_NAME.test(part)) throw new UserError('--rollout is malformed', String(text), USAGE);
    else if (!SWITCHES.some((known) => known === part)) names.push(part);
  }
  const switches = SWITCHES.filter((known) => parts.includes(known));
  const moving = switches.find((name) => name === 'new-names' || name === 'reuse-addresses');
  if (switches.includes('same-address') && moving !== undefined) {
    throw new UserError(`--rollout cannot combine same-address and ${moving}`, String(text), 'leave one of them out');
  }
  return { batch, names, switches, minReadyMs };
}

/** Returns how many of the members a rollout reaches. */
const reached = (members: number, switches: RolloutArgument['switches']): number =>
  switches.includes('hold') ? Math.ceil(members / 2) : members;

function planRollout(argument: RolloutArgument, context: NemesisContext) {
  const { batch, names, switches } = argument;
  const minReadyMs = argument.minReadyMs || (switches.includes('ungated') ? 0 : (context.rollout?.minReadyMs ?? 0));
  const { members, graceMs = DEFAULT_GRACE_MS, isUpgrade = false } = context;
  const unknown = names.find((name) => !members.includes(name));
  if (unknown !== undefined)
    throw unknownName('--rollout has an unknown option or member', unknown, [...SWITCHES, ...members], USAGE);
  const order = names.length > 0 ? names : inGroupOrder(context.groups, members.toReversed());
  /** The member that currently has each place in the order. */
  const places = order.slice(0, reached(order.length, switches));
  const restart = context.withoutState || context.isVolatile === true ? 'without-state' : 'with-state';
  const keepsAddresses = switches.includes('same-address') || context.rollout?.keepsAddresses === true;
  const address = context.haveAddresses === true && !keepsAddresses ? { newAddress: true as const } : {};
  const wait = {
    ...(switches.includes('ungated') && { gate: 'started' as const }),
    ...(minReadyMs > 0 && { minReadyMs }),
  };
  const versions: readonly Version[] = switches.includes('rollback') ? ['new', 'old'] : ['new'];
  const newNames = namer(context);
  const reuses = switches.includes('reuse-addresses');
  if (reuses && context.haveAddresses !== true && !switches.includes('new-names')) {
    const what = 'these members are addressed by name, so only a new member can reuse an address';
    throw new UserError(what, '--rollout reuse-addresses', 'add new-names, and use --cluster sim');
  }
  /** The members whose addresses the last step left free. */
  let freed: readonly string[] = [];
  const idOf = (index: number): string => faultId('rollout', index);
  const ready: Steps = sequence([untilReady(idOf, wait), sleep(minReadyMs)]);
  const hasNewNames = switches.includes('new-names');
  const batchAt = (place: number, version: { readonly version?: Version }): Steps => {
    const targets = places.slice(place, place + batch);
    const isSwap = reuses && targets.length > 1 && !hasNewNames;
    const donors = isSwap ? [...targets.slice(1), ...targets] : freed.filter((name) => name !== targets[0]);
    freed = reuses && !isSwap ? targets : [];
    if (!hasNewNames) {
      const fields = { targets, restart, graceMs, ...address, ...addressesFrom(targets, donors), ...version } as const;
      return lasting(STEP_MS, (times) => ({ type: 'restart', ...fields, ...times }));
    }
    // A Deployment starts the new pod first (`maxSurge`), and stops an old one when that is ready.
    const added = newNames(targets.length);
    places.splice(place, targets.length, ...added);
    return separated(ready, [
      lasting(STEP_MS, (times) => ({
        type: 'add',
        targets: added,
        ...addressesFrom(added, donors),
        ...version,
        ...times,
      })),
      lasting(STEP_MS, (times) => ({ type: 'remove', targets, graceMs, ...times })),
    ]);
  };
  const starts = [...places.keys()].filter((place) => place % batch === 0);
  const batches = () =>
    versions.flatMap((version) => starts.map((place) => batchAt(place, isUpgrade ? { version } : {})));
  const faults = compile(
    inWindows(context.windows, () => separated(hasNewNames ? untilReady(idOf) : ready, batches())),
  );
  if (reuses && !faults.some((fault) => 'addressOf' in fault))
    throw new UserError('--rollout has no address to reuse', 'reuse-addresses', 'let it restart more members');
  return checkFits(faults, context, '--rollout');
}
