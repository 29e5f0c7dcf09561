/** The gossip libraries that run in the simulator, by name. */
import { goPath } from '../services/build/overlay.ts';
import { createService } from '../services/service-protocol.ts';
import { LIBRARIES } from './memberlist.ts';

export const libraries = new Map(
  LIBRARIES.map((library) => [library.name, createService(library, () => ({ package: goPath('memberlist') }))]),
);
