/** Scaling: `add` starts members for the first time, and `remove` stops members gracefully and permanently. */

import { UserError } from '../util/errors.ts';
import { parseDuration } from '../util/units.ts';
import {
  addressesFrom,
  addressOfField,
  describeAddresses,
  type FreesAddresses,
  foreignMemberField,
  type TakesAddresses,
  withoutAddressFields,
} from './addresses.ts';
import { faultId, namer } from './arguments.ts';
import type { MemberFault } from './contract/fault.ts';
import type {
  FaultKind,
  FaultWithoutId,
  NemesisContext,
  RequestedNemesis,
  TimeWindow,
  Version,
} from './contract/nemesis.ts';
import { DEFAULT_GRACE_MS, graceField, versionField } from './restart.ts';
import {
  compile,
  inWindows,
  lasting,
  notBefore,
  type Schedule,
  separated,
  sequence,
  sleep,
  together,
  untilReady,
} from './schedule.ts';

/** The targets are planned members, which do not run before this fault starts. */
export interface AddFault extends MemberFault, TakesAddresses {
  readonly type: 'add';
  /** The group of the new members, if the step names one. */
  readonly joins?: string | undefined;
  readonly version?: Version | undefined;
}

export interface RemoveFault extends MemberFault, FreesAddresses {
  readonly type: 'remove';
  readonly graceMs: number;
}

export const add: FaultKind<AddFault> = {
  type: 'add',
  colour: '#2e7d32',
  counts: 'members',
  fields: (schemas) => ({
    targets: schemas.targets,
    joins: schemas.name.optional(),
    version: versionField(schemas),
    addressOf: addressOfField(schemas),
  }),
  strength: (fault) =>
    [
      fault.joins === undefined ? 'first start' : `first start as ${fault.joins}`,
      ...(fault.version === undefined ? [] : [`${fault.version} version`]),
      ...describeAddresses(fault),
    ].join(', '),
  needs: ['add'],
  effect: () => ({ process: 'add' }),
  weaker: withoutAddressFields,
  process: ({ version, addressOf }) => ({ action: 'add', version, addressOf }),
};

export const remove: FaultKind<RemoveFault> = {
  type: 'remove',
  colour: '#880e4f',
  counts: 'members',
  fields: (schemas) => ({
    targets: schemas.targets,
    graceMs: graceField(schemas),
    foreignMember: foreignMemberField(schemas),
  }),
  strength: (fault) => ['SIGTERM, permanently', ...describeAddresses(fault)].join(', '),
  needs: ['remove'],
  effect: () => ({ process: 'kill' }),
  weaker: withoutAddressFields,
  process: ({ graceMs, foreignMember }) => ({ action: 'kill', back: 'never', graceMs, foreignMember }),
};

/** The planned duration of one step of a deployment. It lasts longer if a process takes longer to exit. */
export const STEP_MS = 1000;

export interface ScaleArgument {
  /** How many members each change adds or, if negative, removes. */
  readonly changes: readonly number[];
  /** The members of a change start or stop together, as with `podManagementPolicy: Parallel`. */
  readonly isParallel: boolean;
  /** Steps do not wait for readiness, so a member that is still starting can be removed. */
  readonly skipsReadiness: boolean;
  /** The delay between such steps. Defaults to `DEFAULT_GAP_MS`. */
  readonly gapMs?: number | undefined;
  /** Added members get the addresses of those that were removed before. */
  readonly reusesAddresses?: true | undefined;
}

const SWITCHES = ['parallel', 'ungated', 'reuse-addresses'];
const USAGE = `write changes such as +3,-2, optionally followed by ${SWITCHES.join(', ')}`;
const MAX_CHANGE = 1000;
/** The delay between steps that do not wait for readiness, in which a process has been launched but has not joined. */
const DEFAULT_GAP_MS = 2;

export const scale: RequestedNemesis<AddFault | RemoveFault, ScaleArgument> = {
  type: 'scale',
  summary: 'add and remove members: +3,-2',
  flag: '--scale <changes>',
  doc:
    'adds and removes members, such as +3,-2, as a StatefulSet does: one at a time, each when the last is ready, and ' +
    'removing the newest first. With "parallel", the members of a change go together. With "ungated", all steps follow ' +
    'at once, or with "ungated=2s" that far apart, so members are stopped while they start. With "reuse-addresses", added members get the addresses of removed ones',
  family: 'process',
  needs: [],
  defaultWindow: [0.1, 0.8],
  heal: 'removed members do not return',
  hasOwnTargets: true,
  parse(text) {
    const given = text === true ? [] : text.split(',').map((part) => part.trim());
    const gap = given.find((part) => part.startsWith('ungated='));
    const parts = given.map((part) => (part === gap ? 'ungated' : part));
    const changes = parts.filter((part) => !SWITCHES.includes(part));
    const isValid = (change: string): boolean =>
      /^[+-][1-9]\d*$/.test(change) && Math.abs(Number(change)) <= MAX_CHANGE;
    if (changes.length === 0 || !changes.every(isValid))
      throw new UserError('--scale is malformed', String(text), `${USAGE}; each change is at most ${MAX_CHANGE}`);
    if (parts.includes('ungated') && parts.includes('reuse-addresses'))
      throw new UserError('--scale cannot combine ungated and reuse-addresses', String(text), 'leave one of them out');
    return {
      changes: changes.map(Number),
      isParallel: parts.includes('parallel'),
      skipsReadiness: parts.includes('ungated'),
      ...(gap !== undefined && {
        gapMs: parseDuration(gap.slice('ungated='.length), 'ungated', { suggestedUnit: 's', max: 3_600_000 }),
      }),
      ...(parts.includes('reuse-addresses') && { reusesAddresses: true }),
    };
  },
  deployment: {
    steps: ({ changes, isParallel }) => changes.reduce((sum, change) => sum + (isParallel ? 1 : Math.abs(change)), 0),
  },
  modifiers: () => ['--grace'],
  plan: planScaling,
};

type Steps = Schedule<FaultWithoutId<AddFault | RemoveFault>>;

function planScaling(argument: ScaleArgument, context: NemesisContext) {
  const { changes, isParallel, skipsReadiness, gapMs = DEFAULT_GAP_MS, reusesAddresses } = argument;
  const { graceMs = DEFAULT_GRACE_MS } = context;
  const present = [...context.members];
  const newNames = namer(context);
  /** Removed members whose addresses are free, the latest first. */
  const freed: string[] = [];
  const stepsOf = (change: number): Steps[] => {
    if (-change >= present.length) {
      const hint = `remove at most ${present.length - 1}, or write a larger --members`;
      throw new UserError('--scale would remove every member', String(change), hint);
    }
    const names = change > 0 ? newNames(change) : present.splice(change).reverse();
    if (change > 0) present.push(...names);
    return (isParallel ? [names] : names.map((name) => [name])).map((targets): Steps => {
      if (change < 0 && reusesAddresses === true) freed.unshift(...targets);
      if (change < 0) return lasting(STEP_MS, (times) => ({ type: 'remove', targets, ...times, graceMs }));
      const addresses = addressesFrom(targets, freed.splice(0, targets.length));
      return lasting(STEP_MS, (times) => ({ type: 'add', targets, ...times, ...addresses }));
    });
  };
  const spaced = () => together(changes.flatMap(stepsOf).map((step, index) => sequence([sleep(index * gapMs), step])));
  const ready: Steps = untilReady((index) => faultId('scale', index));
  // The changes are spread over the window, so that the cluster runs at each size.
  const chained = ({ atMs, untilMs }: TimeWindow): Steps =>
    separated(
      ready,
      changes.map((change, index) =>
        sequence([
          notBefore(atMs + Math.floor(((untilMs - atMs) * index) / changes.length)),
          separated(ready, stepsOf(change)),
        ]),
      ),
    );
  const faults = compile(inWindows(context.windows, skipsReadiness ? spaced : chained));
  if (reusesAddresses === true && !faults.some((fault) => 'addressOf' in fault))
    throw new UserError('--scale has no address to reuse', 'reuse-addresses', 'remove members first, as in -2,+2');
  return checkFits(faults, context, '--scale');
}

/** Returns the steps of a deployment. Throws a UserError if they would outlast the load even without any wait. */
export function checkFits<Step extends { readonly untilMs: number }>(
  steps: readonly Step[],
  { timeMs }: NemesisContext,
  flag: string,
): readonly Step[] {
  if (steps.every(({ untilMs }) => untilMs <= timeMs)) return steps;
  const what = `the ${steps.length} steps of ${flag} do not fit into the run of ${timeMs / 1000} s`;
  throw new UserError(what, undefined, 'write a longer --time');
}
