/** Runs the inspector (diagnostics/inspector.ts) in helper containers. They are removed with the run's others. */
import type { RunningProgram } from '../../../nemesis/linux/shell.ts';
import type { MemberAccess } from '../common/backend.ts';
import { NODE_PATH, PROGRAM_DIRECTORY } from '../common/image-layout.ts';
import { ExecShell } from './engine/exec-shell.ts';
import { PROCESS_CAPABILITIES, startHelper } from './engine/sidecar.ts';
import type { RunHost } from './hosts/run-hosts.ts';
import { STATE_DIRECTORY, stateVolume, workingDirectoryOf } from './system-container.ts';

const INSPECTOR = [NODE_PATH, `${PROGRAM_DIRECTORY}/inspector.js`];

/** `container` is the name of the member's. */
export async function inspectContainer(
  { engine, image, host }: RunHost,
  run: string,
  container: string,
  life: number,
): Promise<MemberAccess> {
  const [name, shared] = [`${container}-inspector`, `container:${container}`];
  const capabilities = [...PROCESS_CAPABILITIES, 'KILL', 'NET_ADMIN', 'NET_RAW', 'SETUID', 'SETGID'];
  const helper = await startHelper(engine, { image, run, name, network: shared, processes: shared, capabilities });
  const shell = new ExecShell(engine, helper.container);
  return {
    process: `container ${container}`,
    directory: workingDirectoryOf(life),
    shellCommand: ['docker', host.includes('://') ? '--host' : '--context', host, 'exec', '-it', name, 'sh'],
    runInspector: (args) => shell.run([...INSPECTOR, ...args], ''),
  };
}

/** The helper outlives the member's containers, so it also gets the last lines of one that exits. */
export async function startLogFollower(
  { engine, image }: RunHost,
  run: string,
  member: string,
): Promise<RunningProgram> {
  const mounts = [{ ...stateVolume(run, member, STATE_DIRECTORY), ReadOnly: true }];
  const options = { image, run, name: `hearsay-${run}-${member}-logs`, network: 'none', mounts };
  const helper = await startHelper(engine, { ...options, capabilities: ['DAC_OVERRIDE'] });
  return new ExecShell(engine, helper.container).start([...INSPECTOR, 'follow']);
}
