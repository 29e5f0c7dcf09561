/** Runs before each test file, as an entry point would. */

import { installExtensions } from '../../domain/model/extension-point.ts';
import { EXTENSIONS } from '../../extensions/builtins.ts';
import { preloadSubjects } from '../app/protocol-registry.ts';

await installExtensions(EXTENSIONS);
await preloadSubjects();
