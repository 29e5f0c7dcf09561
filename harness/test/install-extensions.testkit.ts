/** Runs before each test file, as an entry point would. */

import { preloadSubjects } from '../app/protocol-registry.ts';
import { EXTENSIONS } from '../builtins.ts';
import { installExtensions } from '../model/extension-point.ts';

await installExtensions(EXTENSIONS);
await preloadSubjects();
