/** dist/watchdog.js: removes a scratch directory whose owner has died (harness/host/scratch.ts). */
import { takeOver } from '../../host/scratch.ts';
import { undoAndRemove } from './undo.ts';

const [path = ''] = process.argv.slice(2);
if (takeOver(path)) await undoAndRemove(path);
