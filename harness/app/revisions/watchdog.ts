/** dist/watchdog.js: removes a scratch directory whose owner has died (harness/host/scratch.ts). */
import { removeDirectory } from '../../host/directories.ts';
import { takeOver } from '../../host/scratch.ts';
import { restoreTags } from './image-tags.ts';

const [path = ''] = process.argv.slice(2);
if (takeOver(path)) {
  await restoreTags(path);
  removeDirectory(path);
}
