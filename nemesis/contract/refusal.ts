import { excerpt, UserError } from '../../util/errors.ts';
import { EXIT } from '../../util/exit-codes.ts';
import type { Unsupported } from './capabilities.ts';

export interface Obstacle extends Unsupported {
  /** The flag, or the part of a plan, that is refused. */
  readonly given: string;
  /** The ID of the fault that is refused. */
  readonly fault?: string | undefined;
  /** What removes the obstacle, if that is not leaving out `given`. */
  readonly fix?: string | undefined;
}

/** Names all obstacles in one line. */
export class Refusal extends UserError {
  readonly obstacles: readonly Obstacle[];

  constructor(obstacles: readonly Obstacle[], hint = stepsAround(obstacles).join(' and ')) {
    const isUnavailable = obstacles.every((obstacle) => obstacle.isUnavailable === true);
    super(describe(obstacles), undefined, hint, isUnavailable ? EXIT.unavailable : EXIT.usage);
    if (isUnavailable) this.name = 'UnavailableError';
    this.obstacles = obstacles;
  }
}

/** Throws a Refusal if there is an obstacle. */
export function refuseIfAny(obstacles: readonly Obstacle[]): void {
  if (obstacles.length > 0) throw new Refusal(obstacles);
}

const listOf = (items: readonly string[]): string => [...new Set(items)].map(excerpt).join(', ');

function describe(obstacles: readonly Obstacle[]): string {
  const reasons = [...new Set(obstacles.map(({ reason }) => reason))];
  const givenFor = (reason: string) => obstacles.filter((one) => one.reason === reason).map(({ given }) => given);
  return reasons.map((reason) => `${reason} (given: ${listOf(givenFor(reason))})`).join('; ');
}

/** Returns what has to be left out, because it has an obstacle with no other fix. */
export const omittedFor = (obstacles: readonly Obstacle[]): string[] =>
  obstacles.filter(({ fix }) => fix === undefined).map(({ given }) => given);

/** Returns the steps that together remove all obstacles. `dependents` are flags that then have to go too. */
export function stepsAround(obstacles: readonly Obstacle[], dependents: readonly string[] = []): string[] {
  const omitted = [...omittedFor(obstacles), ...dependents];
  const fixes = obstacles.flatMap(({ given, fix }) => (fix === undefined || omitted.includes(given) ? [] : fix));
  const flags = omitted.filter((given) => given.startsWith('--'));
  const parts = omitted.filter((given) => !flags.includes(given));
  return [
    ...new Set(fixes),
    ...(flags.length === 0 ? [] : [`leave out ${listOf(flags)}`]),
    ...(parts.length === 0 ? [] : [`remove ${listOf(parts)} from the plan`]),
  ];
}
