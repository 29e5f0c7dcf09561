/** Test support: the built-in protocols as local processes. */
import { createOpenLocal } from './open-protocols.ts';

export const openLocal = createOpenLocal({});
