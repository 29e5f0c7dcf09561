/**
 * Gives further runs the plan of one that looked bad. A regression in one variant of five moves no median, however many
 * runs take turns. Both builds get the same plans, so for identical builds a pair is still as likely to favour either.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Plan } from '../../../domain/model/plan.ts';
import { attempt } from '../../../util/attempt.ts';
import { UserError } from '../../../util/errors.ts';
import { readText } from '../../app/execution/files.ts';
import { VARIANT_COUNT } from '../../plan/variants.ts';
import { victimsOf } from '../../plan/victims.ts';
import { MARKERS, writeAtomically } from '../../run/store/store.ts';
import type { Model } from './track.ts';

export interface Plans {
  readonly planOf: (run: number) => Plan;
  /** The plans before their victims were rotated. */
  readonly drawnPlanOf?: ((run: number) => Plan) | undefined;
}

/** No other run takes its plan from a number above this. It is a multiple of the number of variants. */
const FIRST_DRAW = 1_000_000 * VARIANT_COUNT;
const DRAWS = 40;
/** Drawing a plan of a larger cluster takes long, and most of its members are alike. */
export const MAX_MEMBERS = 16;

export class RepeatedPlans {
  readonly #path: string;
  readonly #after: Plans;
  readonly #models: Map<number, Model>;
  readonly #draws = new Map<number, number>();

  /** Takes over the choices of an earlier call in `dir`. Throws a UserError. */
  constructor(dir: string, after: Plans) {
    [this.#path, this.#after] = [join(dir, MARKERS.repeats), after];
    const text = existsSync(this.#path) ? readText(this.#path, 'the list of repeated plans') : '[]';
    const models = attempt(() => new Map<number, Model>(JSON.parse(text)));
    if (models === undefined || [...models].some(([run, model]) => !(model?.run >= 1 && model.run < run)))
      throw new UserError('the list of repeated plans is corrupt', this.#path, 'choose a new directory with --out');
    this.#models = models;
  }

  get runs(): number[] {
    return [...this.#models.keys()];
  }

  /** Without variants, any new seed gives a plan like the model. */
  choose(run: number, model: Model): void {
    if (this.#models.has(run) || (!model.isExact && this.#after.planOf(1).variant === undefined)) return;
    this.#models.set(run, model);
    writeAtomically(this.#path, `${JSON.stringify([...this.#models])}\n`);
  }

  planOf(side: Plans, run: number): Plan {
    const model = this.#models.get(run);
    if (model === undefined) return side.planOf(run);
    if (model.isExact) return this.planOf(side, model.run);
    const number = this.#draws.getOrInsertComputed(run, () => this.#drawLike(this.planOf(this.#after, model.run), run));
    return (side.drawnPlanOf ?? side.planOf)(number);
  }

  /** Returns the number of a plan with the model's variant and, as far as possible, its victims. */
  #drawLike(model: Plan, run: number): number {
    const { planOf, drawnPlanOf = planOf } = this.#after;
    const first = FIRST_DRAW + run * DRAWS * VARIANT_COUNT + (model.variant?.number ?? 1);
    if (model.members.length > MAX_MEMBERS) return first;
    const draws = Array.from({ length: DRAWS }, (_, index) => first + index * VARIANT_COUNT);
    return draws.find((number) => `${victimsOf(drawnPlanOf(number))}` === `${victimsOf(model)}`) ?? first;
  }
}
