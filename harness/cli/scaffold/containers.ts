/**
 * Where `init` runs a real system on a machine without network namespaces: in containers, from a Dockerfile if the
 * service is the user's.
 */

import { existsSync } from 'node:fs';
import { relative } from 'node:path';
import { UnavailableError } from '../../../util/errors.ts';
import { systemsClusterOn } from '../../app/cluster-registry.ts';
import { isAdapter } from '../../app/subjects/builtin-systems.ts';
import { hasProgram } from '../../clusters/requirements.ts';
import type { Options } from '../../gates/suite/proposal/standard-scenarios.ts';
import { resolveOptions } from '../../library/resolve-options.ts';
import { nodeBuild } from './find-build.ts';
import { packageManager } from './package-manager.ts';
import { manifestIn, nodeEntry } from './project.ts';
import type { NewFile } from './write-files.ts';

const DOCKERFILE = 'hearsay/Dockerfile';

export interface Containers {
  readonly options: Options;
  /** Builds the image. */
  readonly build?: string;
  readonly files?: readonly NewFile[];
  /** The Dockerfile is the user's, so only its own command is known to start the service. */
  readonly hasOwnCommand?: boolean;
}

/**
 * Resolves to undefined if the options name an image or another backend, or if containers are not needed or not
 * available.
 */
export async function chooseContainers(given: Options, name: string): Promise<Containers | undefined> {
  if (given.image !== undefined) return undefined;
  const cluster = (given.cluster ?? 'auto') === 'auto' ? await systemsClusterOn(process.env) : given.cluster;
  if (cluster !== 'docker') return undefined;
  const isOwn = /[./]/.test(String(given.system)) && given.binary === undefined && !(await runsInstalledProgram(given));
  const existing = [DOCKERFILE, 'Dockerfile'].find((file) => existsSync(file));
  const script = nodeEntry();
  if (!isOwn || (existing ?? script) === undefined) {
    // A local executable becomes an image by itself.
    if (process.platform === 'linux') return { options: { cluster: 'docker' } };
    const hint = isOwn
      ? 'write a Dockerfile here, or add --image NAME'
      : 'add --image NAME, or --cluster netns --no-measure for a file that only CI runs';
    throw new UnavailableError(
      'on this machine a service runs only in containers, so init needs its image',
      undefined,
      hint,
    );
  }
  if (!hasProgram(process.env, 'docker'))
    throw new UnavailableError(
      'init builds the service with the program docker, which is not installed',
      undefined,
      'install it (for Podman: podman-docker), or add --image NAME --build COMMAND',
    );
  // The tag leaves the user's own images as they are.
  const image = `${name.replace(/-$/, '')}:hearsay`;
  const files = existing === undefined && script !== undefined ? await nodeImageFiles(script) : [];
  const build = `docker build -t ${image} -f ${existing ?? DOCKERFILE} .`;
  return { options: { image }, build, files, hasOwnCommand: existing === 'Dockerfile' || script === undefined };
}

/** Whether an existing adapter starts an executable of this machine, and not the project's code. */
async function runsInstalledProgram({ system }: Options): Promise<boolean> {
  if (process.platform !== 'linux' || !existsSync(String(system))) return false;
  const { only } = (await resolveOptions({ system })).subject;
  if (!isAdapter(only) || only.inImage !== undefined) return false;
  return !/(^|\/)(node|python[\d.]*|ruby|java)$/.test(only.program) && hasProgram(process.env, only.program);
}

async function nodeImageFiles(script: string): Promise<NewFile[]> {
  const { directory, setUp, install } = await packageManager();
  // The lock file of a parent directory is outside the build's context.
  const installs = relative('.', directory) === '' ? [setUp, install] : ['npm install'];
  const { dependencies = {}, scripts } = manifestIn('.');
  const build = await nodeBuild(script);
  // A build and a prepare script need development packages.
  const command = [
    build && 'export NODE_ENV=development',
    scripts?.prepare && 'npm pkg delete scripts.prepare',
    ...installs,
    build,
  ]
    .filter(Boolean)
    .join(' && ');
  const hasPackages = Object.keys(dependencies).some((name) => name !== 'hearsay');
  const text = `# The image in which hearsay runs the service. The adapter's command replaces CMD.
FROM node:${process.versions.node.split('.')[0]}
ENV NODE_ENV=production
WORKDIR /service
COPY . .
${hasPackages || build ? `RUN ${command}` : `# If the service gets dependencies: RUN ${command}`}
CMD ${JSON.stringify(['node', script])}
`;
  const ignore = { path: '.dockerignore', text: '.git\n**/node_modules\nruns\n' };
  return [{ path: DOCKERFILE, text }, ...(existsSync(ignore.path) ? [] : [ignore])];
}
