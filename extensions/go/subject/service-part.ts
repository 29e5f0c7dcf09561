import { basename } from 'node:path';
import { portablePath } from '../../../harness/app/execution/self-command.ts';
import { revisionAt } from '../../../harness/app/subjects/identity/revision.ts';
import type { BuildPart } from '../../../harness/model/build.ts';
import { latestBuild } from '../services/build/build-service.ts';
import type { GoSource } from '../services/build/go-source.ts';

/** Identifies the latest build of a Go program. */
export async function servicePart(source: GoSource): Promise<BuildPart> {
  const { digest, module } = latestBuild(source);
  const part = { kind: 'package', name: basename(source.package), digest, module } as const;
  if (module?.directory === undefined) return part;
  const revision = await revisionAt(module.directory);
  return { ...part, module: { ...module, directory: portablePath(module.directory), revision } };
}
