import type { Random } from '../../../impl/protocol.ts';

/** `items` must not be empty. */
export const pickOne = <T>(random: Random, items: readonly T[]): T => items[random.int(items.length)] as T;
