import { basename } from 'node:path';
import type { BuildPart } from '../../../domain/model/recorded/build.ts';
import { type GoSource, isPublished } from '../../../domain/model/systems/go-source.ts';
import { portablePath } from '../../../harness/app/execution/self-command.ts';
import type { GoServices } from '../../../harness/app/extension-points.ts';
import { revisionAt } from '../../../harness/app/subjects/identity/revision.ts';
import { buildAhead, latestBuild } from '../services/build/build-service.ts';
import { buildNameOf } from '../services/build/other-source.ts';

export async function identifyService(source: GoSource): ReturnType<GoServices['identify']> {
  buildAhead(source);
  const path = [buildNameOf(source), source.package].find((name) => !isPublished(name));
  return { ...(await servicePart(source)), path };
}

/** Identifies the latest build of a Go program. */
export async function servicePart(source: GoSource): Promise<BuildPart> {
  const { digest, module } = latestBuild(source);
  const part = { kind: 'package', name: basename(source.package), digest, module } as const;
  if (module?.directory === undefined) return part;
  const revision = await revisionAt(module.directory);
  return { ...part, module: { ...module, directory: portablePath(module.directory), revision } };
}
