/** Identifies what a subject runs, by content: stored runs are reused only for the same build. */

import { randomBytes } from 'node:crypto';
import { basename } from 'node:path';
import { canonicalJson } from '../../../domain/model/canonical-json.ts';
import type { Plan, PlannedChannel } from '../../../domain/model/plan.ts';
import { type Build, type BuildPart, isIdentified } from '../../../domain/model/recorded/build.ts';
import { HEARSAY_VERSION } from '../../../domain/model/version.ts';
import type { Data } from '../../../impl/protocol.ts';
import { attempt } from '../../../util/attempt.ts';
import { sharePending } from '../../../util/share-pending.ts';
import { dropFromPageCache } from '../../host/page-cache.ts';
import { programPath } from '../../host/program-path.ts';
import { inOldTree, treesAround } from '../../revisions/trees.ts';
import { PROGRAM_SOURCES } from '../declaration-points.ts';
import { GO_SERVICES } from '../extension-points.ts';
import { subjectOf } from './choose-subject.ts';
import type { BuildInput } from './identity/build-inputs.ts';
import { dependenciesOf, formatOf } from './identity/dependencies.ts';
import { digestOfFiles, sha256 } from './identity/digest.ts';
import { revisionAt } from './identity/revision.ts';
import type { Subject } from './subject.ts';

export interface LocatedPart extends BuildPart {
  /** Undefined if the part is no file or directory of this machine. */
  readonly path?: string | undefined;
  /** The Docker engine of an image, if it is not the default one. */
  readonly host?: string | undefined;
  /** The files that the digest was computed from. */
  readonly files?: readonly string[];
}

const isMapped = (file: string): boolean =>
  file !== process.execPath && (/\.(so[.\d]*|node)$/.test(file) || attempt(() => formatOf(file)) === 'native');

/**
 * Call this before a build's runs: it also puts its executables into the one state in which memory is comparable.
 * Rejects only with the UserError of a Go service that does not compile. What is missing or unreadable is left
 * unidentified.
 */
export async function identifyBuild(subject: Subject, plan: Plan): Promise<Build> {
  const build = await locateBuild(subject, plan);
  await dropFromPageCache(build.parts.flatMap(({ files = [] }) => files).filter(isMapped));
  return {
    ...build,
    parts: build.parts.map(({ kind, name, digest, module }) => ({
      kind,
      name,
      ...(digest && { digest }),
      ...(module && { module }),
    })),
  };
}

export interface LocatedBuild extends Build {
  readonly parts: readonly LocatedPart[];
}

/** Returns the build with the paths of its parts, which results leave out. */
export async function locateBuild(given: Subject, plan: Plan): Promise<LocatedBuild> {
  const subject = subjectOf(plan, given);
  const inputs = subject.identity.inputs(plan);
  const parts = await Promise.all(inputs.filter((input) => input.type !== 'configuration').map(identifyPart));
  const texts = inputs.flatMap((input) => (input.type === 'configuration' ? input.text : []));
  const configuration = sha256(
    canonicalJson([plan.channels.map(configurationOf), texts, subject.flags.includes('--strict')]),
  );
  const { revision, isInterpreted } = await firstRevision(parts);
  // A script may load files that its digest misses. A binary does not change with the sources of another one beside it.
  const changes = isInterpreted ? revision?.changes : undefined;
  const all = [parts.map(({ digest }) => digest), configuration, revision?.commit, changes, await ownDigest()];
  const digest = sha256(isIdentified({ parts }) ? JSON.stringify(all) : randomBytes(32));
  return { digest, parts, configuration, ...(revision && { revision }) };
}

/** Leaves out the names of configuration files. */
function configurationOf({ name, protocol, settings, config, upgrade }: PlannedChannel): Data {
  return [name, protocol, settings, config?.lines ?? [], upgrade?.settings ?? null, upgrade?.config?.lines ?? null];
}

const [sharedRevisionAt, sharedDependenciesOf] = [sharePending(revisionAt), sharePending(dependenciesOf)];

async function firstRevision(parts: readonly LocatedPart[]) {
  const [trees] = parts.flatMap(({ path }) => (path && treesAround(path)) || []);
  for (const { path, files } of parts) {
    // Another revision may share an interpreter that lies in the working tree, as that of a virtual environment does.
    if (path !== undefined && trees !== undefined && inOldTree(path, trees) !== path) continue;
    const revision = path === undefined ? undefined : await sharedRevisionAt(path);
    if (path !== undefined && revision !== undefined)
      return { revision, isInterpreted: files !== undefined && formatOf(path) !== 'native' };
  }
  return { revision: undefined, isInterpreted: false };
}

async function identifyPart(input: Exclude<BuildInput, { type: 'configuration' }>): Promise<LocatedPart> {
  switch (input.type) {
    case 'given':
      return input.part;
    case 'hearsay':
      return { kind: 'hearsay', name: HEARSAY_VERSION, digest: await ownDigest(), path: programPath('program.js') };
    case 'image':
      return {
        kind: 'image',
        name: input.name,
        host: input.host,
        digest: (await input.idOf(input).catch(() => undefined))?.replace(/^sha256:/, ''),
      };
    case 'service':
      return GO_SERVICES.one.identify(input.source);
    case 'path': {
      const { kind, path } = input;
      try {
        const files = kind === 'package' ? PROGRAM_SOURCES.one.filesOf(path) : await sharedDependenciesOf(path);
        return { kind, name: basename(path), digest: await digestOfFiles(files), path, files };
      } catch {
        return { kind, name: basename(path) };
      }
    }
  }
}

let cachedOwnDigest: Promise<string> | undefined;

/** Covers the built-in protocols and adapters, the simulator and the checkers. */
function ownDigest(): Promise<string> {
  cachedOwnDigest ??= digestOfFiles((['program.js', 'member.js', 'driver.js'] as const).map(programPath));
  return cachedOwnDigest;
}
