import { basename } from 'node:path';
import type { BuildPart } from '../../../model/build.ts';
import { latestBuild } from '../../../subjects/services/build/build-service.ts';
import type { GoSource } from '../../../subjects/services/build/go-source.ts';
import { portablePath } from '../../execution/self-command.ts';
import { revisionAt } from './revision.ts';

/** Identifies the latest build of a Go program. */
export async function servicePart(source: GoSource): Promise<BuildPart> {
  const { digest, module } = latestBuild(source);
  const part = { kind: 'package', name: basename(source.package), digest, module } as const;
  if (module?.directory === undefined) return part;
  const revision = await revisionAt(module.directory);
  return { ...part, module: { ...module, directory: portablePath(module.directory), revision } };
}
