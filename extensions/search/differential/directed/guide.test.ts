import { expect, it } from 'vitest';
import type { CodeChange } from '../../../go/services/change/code-change.ts';
import type { Pair, Recipe } from '../pair.ts';
import { Guide } from './guide.ts';

const ACTIONS = Array.from({ length: 40 }, (_, index) => `action-${index}`);
const [CHANGED, CALLER, HOT] = [1, 2, 3];
const CHANGE: CodeChange = {
  lines: [{ file: 'a.go', line: 1, blocks: [CHANGED] }],
  guards: [CHANGED],
  branches: [],
  predecessors: new Map([
    [CHANGED, [CALLER]],
    [CALLER, [HOT]],
  ]),
  words: [],
  isConcurrent: false,
};

const actionsOf = (recipe: Recipe): readonly string[] =>
  recipe.type === 'calls' ? recipe.actions : recipe.type === 'variant' ? recipe.clue.actions : [];

/** Returns the recipes of 200 trials, in which only `action-7` has the effect. All plans run HOT, before any call. */
function recipesWith(effect: { readonly blocks: readonly number[]; readonly differs?: true }): Recipe[] {
  const guide = new Guide(CHANGE, ACTIONS, 'a');
  return Array.from({ length: 200 }, () => {
    const { recipe, end } = guide.next();
    const calls = actionsOf(recipe).map((action, index) => ({
      action,
      fromMs: 1e4 * (index + 1),
      untilMs: 1e4 * (index + 1),
    }));
    const atMs = calls.find(({ action }) => action === 'action-7')?.fromMs;
    const blocks = atMs === undefined ? [] : effect.blocks.map((block) => [block, atMs] as const);
    const pair = {
      new: { calls },
      plans: { old: { faults: [] } },
      reached: new Map([[HOT, 0], ...blocks]),
      divergesAtMs: effect.differs && atMs,
      cost: 1,
    };
    end(pair as unknown as Pair);
    return recipe;
  });
}

const focusOf = (recipes: readonly Recipe[]): number =>
  recipes.filter((recipe) => actionsOf(recipe).includes('action-7')).length / recipes.length;

it('calls every action early, and keeps trying every kind of plan', () => {
  const recipes = recipesWith({ blocks: [] });
  expect(new Set(recipes.slice(0, 25).flatMap(actionsOf)).size).toBe(ACTIONS.length);
  expect(new Set(recipes.slice(100).map(({ type }) => type)).size).toBe(5);
  expect(focusOf(recipes)).toBeLessThan(0.1);
});

it('returns to the action that comes closest, runs the change or makes the histories differ, the more the better it does', () => {
  const effects = [
    { blocks: [CALLER] },
    { blocks: [CALLER, CHANGED] },
    { blocks: [CALLER, CHANGED], differs: true as const },
  ];
  const [near = 0, reached = 0, differs = 0] = effects.map((effect) => focusOf(recipesWith(effect)));
  expect([near > 0.3, reached > near, differs > reached, differs < 0.95]).toEqual([true, true, true, true]);
});
