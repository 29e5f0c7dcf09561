/** Where `init` runs a real system on a machine without network namespaces: in containers, from a Dockerfile if the service is the user's. */
import { existsSync } from 'node:fs';
import { relative } from 'node:path';
import { systemsClusterOn } from '../../app/cluster-registry.ts';
import { hasProgram } from '../../clusters/requirements.ts';
import type { Options } from '../../gates/suite/proposal/standard-scenarios.ts';
import { UnavailableError } from '../../model/errors.ts';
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

/** Resolves to undefined if the options say where members run, or if containers are not needed or not available. */
export async function chooseContainers(given: Options, name: string): Promise<Containers | undefined> {
  if (given.image !== undefined || (given.cluster ?? 'auto') !== 'auto') return undefined;
  if ((await systemsClusterOn(process.env)) !== 'docker') return undefined;
  const isOwn = /[./]/.test(String(given.system)) && given.binary === undefined;
  const existing = [DOCKERFILE, 'Dockerfile'].find((file) => existsSync(file));
  const script = nodeEntry();
  if (!isOwn || (existing ?? script) === undefined) {
    // A local executable becomes an image by itself.
    if (process.platform === 'linux') return { options: { cluster: 'docker' } };
    const hint = isOwn ? 'write a Dockerfile here, or add --image NAME' : 'add --image NAME';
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
  return { options: { image }, build, files, hasOwnCommand: existing === 'Dockerfile' };
}

async function nodeImageFiles(script: string): Promise<NewFile[]> {
  const { directory, setUp, install } = await packageManager();
  // The lock file of a parent directory is outside the build's context.
  const command = relative('.', directory) === '' ? [setUp ?? [], install].flat().join(' && ') : 'npm install';
  const hasPackages = Object.keys(manifestIn('.').dependencies ?? {}).some((name) => name !== 'hearsay');
  const text = `# The image in which hearsay runs the service. The adapter's command replaces CMD.
FROM node:${process.versions.node.split('.')[0]}
ENV NODE_ENV=production
WORKDIR /service
COPY . .
${hasPackages ? `RUN ${command}` : `# If the service gets dependencies: RUN ${command}`}
CMD ${JSON.stringify(['node', script])}
`;
  const ignore = { path: '.dockerignore', text: '.git\n**/node_modules\nruns\n' };
  return [{ path: DOCKERFILE, text }, ...(existsSync(ignore.path) ? [] : [ignore])];
}
