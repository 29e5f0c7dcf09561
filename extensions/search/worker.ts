/** The worker thread of all searches in the simulator. `explore/pool.ts` calls it. */

import { installExtensions } from '../../domain/model/extension-point.ts';
import { preloadSubjects } from '../../harness/app/protocol-registry.ts';
import { sendConsoleToStderr } from '../../harness/subjects/protocols/console-to-stderr.ts';
import { rethrowToParent } from '../../util/errors.ts';
import { EXTENSIONS } from '../builtins.ts';
import { TASKS, type Tasks } from './explore/tasks.ts';

sendConsoleToStderr();
await installExtensions(EXTENSIONS);
await preloadSubjects();

export function perform({ name, task }: { readonly name: keyof Tasks; readonly task: never }): Promise<unknown> {
  return TASKS[name](task).catch(rethrowToParent);
}
