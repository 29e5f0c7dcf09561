/**
 * Naive adaptive push-pull, with a known flaw. Selectable like any protocol, but not for real use.
 *
 * - An exchange's usefulness is the number of new items instead of their fraction, yet it is compared with thresholds
 *   between 0 and 1. So one large exchange counts as many useful ones, and one new item among a hundred as a perfect
 *   exchange. Under load, fanout and push probability rise to their maximum.
 *
 * Adaptation changes only how much is sent, and the store is the real protocol's. So the flaw is safe and only costs
 * messages (hybrid.deep.test.ts).
 */
import { hybrid } from '../hybrid/hybrid.ts';

export const textbookHybrid: typeof hybrid = {
  ...hybrid,
  name: 'textbook/hybrid',
  summary: 'naive adaptive push-pull: the usefulness of an exchange is a count of items',
  source: 'hearsay: the naive form of hybrid push-pull',
  init: (ctx) => ({ ...hybrid.init(ctx), usefulnessOf: ({ fresh }) => fresh }),
};
