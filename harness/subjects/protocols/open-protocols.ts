import { join } from 'node:path';
import type { OpenCluster } from '../../../domain/model/cluster.ts';
import type { OpenBackend } from '../../clusters/common/backend.ts';
import { createOpenReal, type RealOptions } from '../../clusters/common/open-real.ts';
import { localBackend } from '../../clusters/local/local.ts';
import { removeFile } from '../../host/directories.ts';
import { programPath } from '../../host/program-path.ts';

export interface ProtocolOptions extends RealOptions {
  /** The member program. Defaults to this package's compiled one. */
  readonly program?: string | undefined;
  /** Paths of the custom protocols that members load. */
  readonly protocolFiles?: readonly string[] | undefined;
  /** Those that the new version of an upgrade loads instead. */
  readonly newFiles?: readonly string[] | undefined;
}

export function createOpenProtocols(openBackend: OpenBackend, options: ProtocolOptions = {}): OpenCluster {
  return createOpenReal(openBackend, {
    ...options,
    async createLauncher(backend, { directory }) {
      const program = options.program ?? programPath('member.js');
      const localStateFile = (member: string, life: number): string =>
        join(directory, 'state', `${member}.${life}.jsonl`);
      return {
        stateFile: (member, life) => backend.stateFile?.(member, life) ?? localStateFile(member, life),
        launch(launch, events) {
          const { member, life, restore } = launch;
          // If the backend stores journals itself, a new life has no old one to remove.
          if (!restore) removeFile(localStateFile(member, life));
          const log = join(directory, 'members', `${member}.log`);
          const protocolFiles = (launch.version === 'new' ? options.newFiles : undefined) ?? options.protocolFiles;
          return backend.start({ ...launch, program, log, protocolFiles }, events);
        },
      };
    },
  });
}

export const createOpenLocal = ({ basePort, ...options }: ProtocolOptions & { basePort?: number }): OpenCluster =>
  createOpenProtocols(localBackend(basePort), options);
