/** Whether the installed Go can build services for the simulator, for `hearsay doctor`. */
import type { EnvironmentVariables, Requirement } from '../../../../harness/clusters/requirements.ts';
import { UserError } from '../../../../util/errors.ts';
import { INSTALL_GO, runGo } from '../../../sandbox/go-command.ts';
import { GO_VERSIONS, NEWEST_GO, OLDEST_GO, serviceOverlay } from './overlay.ts';
import { minorOf } from './toolchain.ts';

export function goRequirement({ PATH = '' }: EnvironmentVariables): Requirement {
  const missing = { name: `Go ${GO_VERSIONS}, for Go programs`, found: false, optional: true, hint: INSTALL_GO };
  const call = { given: undefined, cwd: '/', env: { PATH } };
  const [version, root = ''] =
    unlessRefused(() => runGo(['env', 'GOVERSION', 'GOROOT'], call).stdout.split('\n')) ?? [];
  if (!version) return missing;
  const installed = version.replace(/^go(\S+).*/, 'Go $1');
  if (minorOf(version) < OLDEST_GO || unlessRefused(() => serviceOverlay(root)) === undefined)
    return { ...missing, hint: `the simulator does not support ${installed}; ${INSTALL_GO}` };
  const untested = minorOf(version) > NEWEST_GO ? ` (tested up to 1.${NEWEST_GO})` : '';
  return { ...missing, name: `${installed}, for Go programs${untested}`, found: true };
}

function unlessRefused<T>(attempt: () => T): T | undefined {
  try {
    return attempt();
  } catch (error) {
    if (error instanceof UserError) return undefined;
    throw error;
  }
}
