/** The kinds of step and their keys. The parser and the JSON Schema both follow these tables. */
import { perWindow } from '../../../../nemesis/arguments.ts';
import type { NemesisContext, RequestedNemesis, Version } from '../../../../nemesis/contract/nemesis.ts';
import { kill } from '../../../../nemesis/kill.ts';
import { CLI_NEMESES } from '../../../../nemesis/registry.ts';
import { DEFAULT_GRACE_MS } from '../../../../nemesis/restart.ts';
import { type AddFault, type RemoveFault, type ScaleArgument, STEP_MS, scale } from '../../../../nemesis/scale.ts';
import { unknownName } from '../../../../util/errors.ts';
import { parseInteger } from '../../../../util/units.ts';
import { optionKeyOf } from '../flag-names.ts';

export const MODIFIERS = {
  for: 'how long the fault lasts, such as 2s or 1s..3s; the next step follows after that',
  as: 'a name for the fault and its victims, which later steps can use',
  at: 'the victims',
  from: 'only what these members send',
  to: 'only what these members receive',
  between: 'only the links between two targets, in both directions',
  transport: 'only tcp or only udp',
  port: 'only the packets from or to this port, or a list of ports',
  restartWithoutState: 'the members lose their state',
  grace: 'the time from SIGTERM to SIGKILL',
  permanent: 'the members never return',
  keepRunning: 'the members leave the cluster, but their processes keep running',
  atOnce: 'all of the members stop before any starts again',
  of: 'the members that the wait is about',
  within: 'the deadline of the wait',
  onTimeout: 'stop (the default) makes the run unknown, fail makes it invalid, and continue goes on',
  steps: 'the steps to repeat',
} as const;

export type Modifier = keyof typeof MODIFIERS;

export interface StepKind {
  readonly summary: string;
  readonly keys: readonly Modifier[];
  readonly nemesis?: RequestedNemesis;
  /** Its value is its victims. */
  readonly takesTargets?: boolean;
  /** The version that it gives its victims. */
  readonly version?: Version;
  /** Without `for`, it takes this long, instead of staying until a heal. */
  readonly defaultMs?: number | undefined;
}

export const LINK_KEYS = ['from', 'to', 'between', 'transport', 'port'] as const;
const GRACEFUL = ['restartWithoutState', 'grace'] as const;
const CRASH = { keys: ['for', 'as', 'restartWithoutState', 'permanent'] } as const;

/** Where a fault's step differs from what its flag implies. */
const SPECIAL: Readonly<Record<string, Partial<StepKind>>> = {
  partition: { keys: ['for', 'as', ...LINK_KEYS], takesTargets: true },
  'tcp-fault': { keys: ['for', 'as', 'at', 'from', 'to', 'between'] },
  kill: CRASH,
  'host-failure': CRASH,
  replace: { keys: ['for', 'as', ...GRACEFUL], defaultMs: STEP_MS },
  operator: { defaultMs: STEP_MS },
  churn: { keys: ['for'] },
  byzantine: { keys: ['for', 'as'], takesTargets: false },
  rollout: { keys: GRACEFUL, defaultMs: STEP_MS },
  scale: { keys: ['grace'], defaultMs: STEP_MS },
  'foreign-member': { keys: ['for', 'as', ...GRACEFUL], takesTargets: false, defaultMs: STEP_MS },
};

function kindOfFlag(nemesis: RequestedNemesis): StepKind {
  const takesTargets = nemesis.flag.endsWith('[targets]');
  const targeting = takesTargets ? [] : (['at', ...(nemesis.family === 'link' ? LINK_KEYS : [])] as const);
  return {
    summary: nemesis.summary,
    nemesis,
    takesTargets,
    keys: ['for', 'as', ...targeting],
    ...SPECIAL[nemesis.type],
  };
}

/** A process fault that no flag plans by itself. */
const processFault = (
  type: string,
  need: RequestedNemesis['needs'][number],
  fields: (context: NemesisContext) => object,
): RequestedNemesis => ({
  ...kill,
  type,
  needs: [need],
  modifiers: () => ['--grace', '--restart-without-state'],
  plan: (_, context) => perWindow(context, () => ({ type, targets: context.members, ...fields(context) })),
});

const restart = processFault('restart', 'kill', ({ graceMs = DEFAULT_GRACE_MS, withoutState }) => ({
  restart: withoutState ? 'without-state' : 'with-state',
  graceMs,
}));
const remove = processFault('remove', 'remove', ({ graceMs = DEFAULT_GRACE_MS }) => ({ graceMs }));
export const leave = processFault('leave', 'leave', () => ({ rejoin: true }));
const add: RequestedNemesis<AddFault | RemoveFault, ScaleArgument & { readonly joins: string | undefined }> = {
  ...scale,
  type: 'add',
  parse(given) {
    const text = given === true ? 'one' : given;
    const [, count = 'one', joins] = /^(?:(\d\S*|one) +)?(?!one$)([a-z][a-z\d-]*)$/.exec(text) ?? [text, text];
    return { ...scale.parse(`+${count === 'one' ? 1 : parseInteger(count, 'add', 1, 1000)},parallel`), joins };
  },
  plan({ joins, ...argument }, context) {
    const groups = [...new Set(context.groups?.values())];
    const hint =
      groups.length === 0
        ? 'write a number, such as add: 2'
        : `write a number and a group, such as add: 2 ${groups.at(-1)}`;
    if (joins !== undefined && !groups.includes(joins))
      throw unknownName('add names an unknown group', joins, groups, hint);
    return scale.plan(argument, context).map((fault) => ({ ...fault, ...(joins && { joins }) }));
  },
};

const stop = { nemesis: restart, takesTargets: true, keys: ['for', 'as', ...GRACEFUL] } as const;

const redeploy = { ...stop, keys: [...stop.keys, 'atOnce'], defaultMs: STEP_MS } as const;

export const STEP_KINDS: ReadonlyMap<string, StepKind> = new Map(
  Object.entries<StepKind>({
    ...Object.fromEntries(CLI_NEMESES.map((nemesis) => [optionKeyOf(`--${nemesis.type}`), kindOfFlag(nemesis)])),
    stop: { ...stop, summary: 'stop members with SIGTERM; they start again at the heal' },
    restart: { ...stop, summary: 'stop members with SIGTERM, and start them again', defaultMs: STEP_MS },
    upgrade: { ...redeploy, version: 'new', summary: 'restart old members with the new version, one at a time' },
    rollback: { ...redeploy, version: 'old', summary: 'restart upgraded members with the old version, one at a time' },
    leave: {
      summary: 'members leave gracefully; they join again without their state at the heal',
      nemesis: leave,
      takesTargets: true,
      keys: ['for', 'as'],
    },
    remove: {
      summary: 'remove members permanently',
      nemesis: remove,
      takesTargets: true,
      keys: ['as', 'grace', 'keepRunning'],
      defaultMs: STEP_MS,
    },
    add: {
      summary: 'start this many new members, or those of a group: 2 worker',
      nemesis: add,
      keys: ['as'],
      defaultMs: STEP_MS,
    },
    pick: { summary: 'name members without a fault', keys: ['as'], takesTargets: true },
    heal: { summary: 'end all faults that have no duration, or those of this name', keys: [] },
    sleep: { summary: 'let the load run, such as for 2s or 1s..3s', keys: [] },
    until: {
      summary: 'wait: detected, ready, converged, ROLE, new ROLE, or { log: TEXT }',
      keys: ['of', 'within', 'onTimeout', 'as'],
    },
    check: { summary: 'wait until views and data agree and every member serves, within the bounds', keys: [] },
    checkpoint: { summary: 'write through every member, and read all earlier values at every member', keys: [] },
    repeat: { summary: 'run steps this many times', keys: ['steps'] },
    together: { summary: 'start these steps at once, and wait for all', keys: [] },
    oneOf: { summary: 'run one of these steps, chosen by the seed', keys: [] },
    inTurn: { summary: 'run one of these steps, and the next one in the next repetition', keys: [] },
    steps: { summary: 'run these steps in order', keys: [] },
  }),
);
