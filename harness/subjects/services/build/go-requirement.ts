/** Whether the installed Go can build services for the simulator, for `hearsay doctor`. */
import type { EnvironmentVariables, Requirement } from '../../../clusters/requirements.ts';
import { UserError } from '../../../model/errors.ts';
import { INSTALL_GO, runGo } from '../../sandbox/go-command.ts';
import { GO_VERSIONS, serviceOverlay } from './overlay.ts';

export function goRequirement({ PATH = '' }: EnvironmentVariables): Requirement {
  let installed: string | undefined;
  try {
    const { stdout } = runGo(['env', 'GOVERSION', 'GOROOT'], { given: undefined, cwd: '/', env: { PATH } });
    const [version = '', root = ''] = stdout.split('\n');
    installed = /\d[\w.]*/.exec(version)?.[0];
    serviceOverlay(root);
    return { name: `Go ${installed}, for Go programs`, found: true, optional: true, hint: INSTALL_GO };
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    const hint = installed === undefined ? INSTALL_GO : `the simulator does not support Go ${installed}; ${INSTALL_GO}`;
    return { name: `Go ${GO_VERSIONS}, for Go programs`, found: false, optional: true, hint };
  }
}
