/**
 * Makes members Byzantine: their outgoing messages deviate from the protocol. Each protocol exports the behaviours that
 * it supports. Every Byzantine member gets a random one for each protocol that it attacks, planned like any other
 * fault. The members of a real system are copied instead (copies.ts).
 */
import { UserError } from '../util/errors.ts';
import { singleArgument } from './arguments.ts';
import type { MemberFault } from './contract/fault.ts';
import type { FaultDefinition, FaultWithoutId, NemesisContext } from './contract/nemesis.ts';
import { COPY_BEHAVIOURS, planCopies } from './copies.ts';
import {
  chooseVictims,
  describeTargets,
  expandRegions,
  FIXED_TARGETS_HELP,
  parseTargets,
  type TargetSpec,
} from './targets.ts';

export interface ByzantineFault extends MemberFault {
  readonly type: 'byzantine';
  readonly channel: string;
  readonly behaviour: string;
}

interface ByzantineArgument {
  readonly targets: TargetSpec;
  /**
   * Each Byzantine member gets one of these per protocol, at random. `default`: the attacks that its defences must
   * withstand.
   */
  readonly behaviours: readonly string[] | 'default' | 'any';
  /** For generated plans: use only behaviours that all, or some, of the claims tolerate. Undefined allows any. */
  readonly within?: 'all' | 'some' | undefined;
  /** For generated plans: active for the whole run, ignoring the fault windows. */
  readonly always?: boolean;
}

const USAGE = '--byzantine 1, --byzantine 2:withhold or --byzantine n1,n3:forge,replay';
const BEHAVIOUR = /^[a-z][a-z0-9-]{0,31}$/;
/** Fractions of generated plans that stay within the fault model of all, or of some, of the protocols' claims. */
const WITHIN_ALL_FRACTION = 0.65;
const WITHIN_SOME_FRACTION = 0.25;
/** Fraction of generated plans in which members are Byzantine for the whole run, while other faults come and go. */
const ALWAYS_FRACTION = 0.5;

export const byzantine: FaultDefinition<ByzantineFault, ByzantineArgument> = {
  type: 'byzantine',
  summary: 'Byzantine members: 2:withhold, 1:twin',
  flag: '--byzantine <targets[:kinds]>',
  doc:
    `makes members Byzantine for the whole run, or repeatedly with --fault-every. Targets: ${FIXED_TARGETS_HELP}. ` +
    'Behaviours follow a colon: 2:withhold,replay. Each member gets one of them at random per protocol ' +
    '(hearsay list PROTOCOL shows them). Without any, defences such as signatures are switched on, and members use attacks that the claims cover. ' +
    'A real system has three, which start after 20% of the load: twin (default), a copy of the member at the same address, ' +
    'which some peers reach instead; clone, a copy at a new address; stale, a restart from an earlier copy of its directory',
  colour: '#e84393',
  family: 'behaviour',
  heal: 'twins and clones are killed, and other members that are Byzantine at the end remain so; a member that was ever Byzantine is not checked',
  counts: 'messages',
  fields: ({ name, channel, targets }) => ({ targets, channel, behaviour: name }),
  problem({ channel, behaviour }, byzantineBehaviours) {
    const supported = byzantineBehaviours.get(channel);
    if (supported === undefined) {
      const hint = `write one of ${[...byzantineBehaviours.keys()].join(', ')}`;
      return { at: 'channel', what: 'is not planned', given: channel, hint };
    }
    if (supported.includes(behaviour)) return undefined;
    const hint =
      supported.length > 0
        ? `write one of ${supported.join(', ')}`
        : 'remove the fault: this protocol has no Byzantine behaviours';
    return { at: 'behaviour', what: `is not a behaviour of ${channel}`, given: behaviour, hint };
  },
  strength: ({ behaviour, channel }) => `${behaviour} on ${channel}`,
  needs: ['byzantine'],
  effect: () => ({ isByzantine: true }),
  byzantineBehaviour: ({ channel, behaviour }) => ({ channel, behaviour }),
  parse(text) {
    // A missing value is an error, as for other flags. Commas separate both targets and behaviours, so do not split on
    // them here.
    const value = text === true ? singleArgument(text, '--byzantine', USAGE) : text;
    const [targets = '', list, ...rest] = value.split(':').map((part) => part.trim());
    const behaviours = list?.split(',').map((part) => part.trim());
    if (rest.length > 0 || targets === '' || behaviours?.some((behaviour) => !BEHAVIOUR.test(behaviour)) === true) {
      throw new UserError('--byzantine is TARGETS[:BEHAVIOUR,...]', value, `write ${USAGE}`);
    }
    return { targets: parseTargets(targets, '--byzantine'), behaviours: behaviours ?? 'default' };
  },
  plan(argument, context) {
    const supported = [...context.behaviours.keys()];
    const named = typeof argument.behaviours === 'string' ? supported : argument.behaviours;
    const unknown = named.find((behaviour) => !supported.includes(behaviour));
    if (unknown !== undefined) {
      const hint = `write one of ${supported.join(', ')}`;
      throw new UserError('no protocol of this run has this Byzantine behaviour', unknown, hint);
    }
    const byzantineMembers = chooseMembers(argument, context);
    const attacks = argument.behaviours === 'default' ? context.defaultAttacks?.(byzantineMembers.length) : undefined;
    return channelsOf(context).flatMap((channel) => {
      const behaviours = attacks === undefined || attacks.size === 0 ? named : (attacks.get(channel) ?? []);
      return planChannel(channel, byzantineMembers, { ...argument, behaviours }, context);
    });
  },
  forSystem: {
    needs: ['copies'],
    // The members have state by then, and a partition starts at the same time.
    defaultWindow: [0.2, 1],
    plan(argument, context) {
      const behaviours = typeof argument.behaviours === 'string' ? COPY_BEHAVIOURS.slice(0, 1) : argument.behaviours;
      return planCopies(chooseMembers(argument, context), behaviours, context);
    },
  },
  sample(random, members) {
    // Fewer than a third of the members, the most that any protocol tolerates.
    const maxByzantine = Math.max(1, Math.floor((members.length - 1) / 3));
    const targets: TargetSpec = { type: 'count', count: 1 + random.int(maxByzantine) };
    const sample = random.next();
    const within =
      sample < WITHIN_ALL_FRACTION ? 'all' : sample < WITHIN_ALL_FRACTION + WITHIN_SOME_FRACTION ? 'some' : undefined;
    return { targets, behaviours: 'any', within, always: random.next() < ALWAYS_FRACTION };
  },
};

function chooseMembers(argument: ByzantineArgument, context: NemesisContext): string[] {
  const n = context.members.length;
  // Use the same members and behaviours in every window: a change would count as an additional Byzantine member.
  const byzantineMembers = chooseVictims(
    expandRegions(argument.targets, context),
    context.members,
    context.random,
    '--byzantine',
  );
  if (byzantineMembers.length >= n) {
    const what = `--byzantine makes ${byzantineMembers.length} of ${n} members Byzantine, so no correct member is left`;
    throw new UserError(what, describeTargets(argument.targets), 'write fewer, such as --byzantine 1');
  }
  return byzantineMembers;
}

/** Returns whether a requested fault is `--byzantine` without behaviours, which switches the protocols' defences on. */
export function testsDefences(fault: {
  readonly nemesis: { readonly type: string };
  readonly argument: unknown;
}): boolean {
  return fault.nemesis.type === byzantine.type && (fault.argument as ByzantineArgument).behaviours === 'default';
}

/** Returns the protocols that support a Byzantine behaviour, sorted. */
function channelsOf({ behaviours }: NemesisContext): string[] {
  return [...new Set([...behaviours.values()].flat())].sort();
}

/** Assigns each member a random behaviour, and plans one fault per window and assigned behaviour. */
function planChannel(
  channel: string,
  byzantineMembers: readonly string[],
  argument: ByzantineArgument & { readonly behaviours: readonly string[] },
  context: NemesisContext,
): FaultWithoutId<ByzantineFault>[] {
  const requested = [...context.behaviours]
    .filter(([behaviour, channels]) => channels.includes(channel) && argument.behaviours.includes(behaviour))
    .map(([behaviour]) => behaviour)
    .sort();
  const { within } = argument;
  const toleratedBy = (claims: 'all' | 'some'): readonly string[] =>
    requested.filter((behaviour) => context.tolerated(channel, behaviour)[claims] >= byzantineMembers.length);
  // If a protocol runs alone, some guarantees are enough, or its strongest attacks would be rare. Among several, its
  // failure could break the others' guarantees.
  const eligible = within === undefined ? requested : toleratedBy(channelsOf(context).length === 1 ? 'some' : within);
  // If no guarantee tolerates a Byzantine member, all members stay correct in this protocol.
  if (eligible.length === 0) return [];
  const assignments = byzantineMembers.map((name) => [name, eligible[context.random.int(eligible.length)]] as const);
  const windows = argument.always === true ? [{ atMs: 0, untilMs: context.timeMs }] : context.windows;
  return eligible.flatMap((behaviour) => {
    const targets = assignments.filter(([, assigned]) => assigned === behaviour).map(([name]) => name);
    if (targets.length === 0) return [];
    return windows.map((window) => ({ type: 'byzantine' as const, targets, channel, behaviour, ...window }));
  });
}
