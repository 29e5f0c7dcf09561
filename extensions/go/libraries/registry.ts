/** The gossip libraries that run in the simulator, by name. */
import { goPath } from '../services/build/overlay.ts';
import { dskit } from '../services/dskit/dskit.ts';
import { createService } from '../services/service-protocol.ts';
import { LIBRARIES } from './memberlist.ts';

const hashicorp = LIBRARIES.map((library) =>
  createService(library, () => ({
    package: goPath('memberlist'),
    // The pinned Serf does not compile against old versions of memberlist.
    tags: library.name === 'memberlist' ? ['noserf'] : [],
    module: `github.com/hashicorp/${library.name.replace('-library', '')}`,
  })),
);

export const libraries = new Map([...hashicorp, dskit].map((library) => [library.name, library]));
