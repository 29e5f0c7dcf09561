/** Bugs of the example membership protocol, and the ways of writing the fault that exposes each. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { RunOptions } from '../../library/types.ts';

export type Fault = Readonly<Record<string, string | number>>;

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));

export const CORRECT = readFileSync(join(ROOT, 'examples/my-membership.mjs'), 'utf8');

export function edited(source: string, find: string, replacement: string): string {
  if (source.split(find).length !== 2) throw new Error(`the example does not have this exactly once: ${find}`);
  return source.replace(find, replacement);
}

const ON_MESSAGE = "} else if (event.type === 'message') {";

export const BUGS: readonly { readonly name: string; readonly fault: Fault; readonly source: string }[] = [
  {
    name: 'detects late',
    fault: { kill: 'one' },
    source: edited(CORRECT, 'ctx.setTimer(ctx.settings.suspicionMs', 'ctx.setTimer(10 * ctx.settings.suspicionMs'),
  },
  {
    name: 'never detects',
    fault: { kill: 'one' },
    source: edited(CORRECT, "else learn(state, { ...timer.claim, status: 'dead' }, ctx);", ''),
  },
  {
    name: 'crashes on its return',
    fault: { kill: 'one' },
    source: edited(CORRECT, 'if (name === ctx.self) continue;', "if (name !== ctx.self) throw new Error('bad file');"),
  },
  {
    name: 'never refutes',
    fault: { pause: 'one' },
    source: edited(CORRECT, "if (status === 'alive') return;", 'return;'),
  },
  {
    name: 'never merges',
    fault: { partition: 'halves' },
    source: edited(
      CORRECT,
      'others.delete(ctx.self);',
      "for (const [name, { status }] of state.claims) if (name === ctx.self || status === 'dead') others.delete(name);",
    ),
  },
  {
    name: 'merges after 40 s',
    fault: { partition: 'halves' },
    source: edited(
      CORRECT,
      ON_MESSAGE,
      `${ON_MESSAGE}
      state.banned ??= {};
      for (const [name, { status }] of state.claims) if (status === 'dead') state.banned[name] ??= ctx.monotonic() + 40_000;
      if (ctx.monotonic() < state.banned[event.from]) return;`,
    ),
  },
];

const HARMLESS_FAULTS: readonly Fault[] = [
  { loss: '1%' },
  { delay: '2ms' },
  { duplicate: '10%' },
  { clockSkew: '+1s' },
  { mtu: 1400 },
  { bandwidth: '100mbit' },
];

/** One holds, and the other is exempt throughout. */
const HARMLESS_CLAIMS = [
  "{ property: 'graceful-leave', strength: 'guaranteed', source: 'test', statement: 'A leave is no crash.' }",
  "{ property: 'accuracy', strength: 'guaranteed', source: 'test', statement: 'Never.', exemptions: () => [{ why: 'test', fromMs: 0 }] }",
];

export interface Route {
  readonly name: string;
  readonly options: RunOptions;
  readonly claim?: string;
}

/** Longer than every bound of the example, even under a harmless fault. */
const IDLE = { sleep: '45s' };
const WIPE = { restart: 'all', restartWithoutState: true };

/**
 * `flagMs` is how long the fault lasts as a flag. A crash is not shortened, because a member that is back within the
 * bound need not be detected.
 */
export function routesOf(fault: Fault, flagMs: number): Route[] {
  const [long, short] = [flagMs, 'kill' in fault ? flagMs : 3000].map((ms) => ({ ...fault, for: `${ms}ms` }));
  // The wait ends when one side has detected the other, which may be before the reverse.
  const detected = [{ until: 'detected', within: '6s', onTimeout: 'fail' }, { sleep: '2s' }];
  const routes: Record<string, object> = {
    flag: fault,
    step: { steps: [long, 'check'] },
    'short step': { steps: [short, 'check'] },
    'repeated step': { steps: [{ repeat: 3, steps: [short, 'check'] }] },
    'step, sleep, heal': { steps: [fault, { sleep: `${flagMs}ms` }, 'heal'] },
    'step, wait, heal': { steps: [fault, ...detected, 'heal', 'check'] },
    'step and wait together': { steps: [{ together: [long, detected] }, 'check'] },
    'step, idle, wipe': { steps: [long, IDLE, WIPE] },
  };
  for (const other of HARMLESS_FAULTS) {
    routes[`flag beside ${Object.keys(other)}`] = { ...fault, ...other };
    routes[`step, idle, wipe beside ${Object.keys(other)}`] = { steps: [other, long, IDLE, WIPE, 'heal', 'check'] };
  }
  return [
    ...Object.entries(routes).map(([name, options]) => ({ name, options })),
    ...HARMLESS_CLAIMS.map((claim, index) => ({ name: `flag beside claim ${index + 1}`, options: fault, claim })),
  ];
}
