/** Shards a simulated search over the pods of a Kubernetes Indexed Job, and collects their results. */

import { existsSync, readFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import { stringify } from 'yaml';
import { withMaskedSettings } from '../../../domain/model/plans/masked-settings.ts';
import type { ProtocolSet } from '../../../harness/app/protocol-registry.ts';
import { isProgramProtocol } from '../../../harness/clusters/sim/program-environment.ts';
import { programPath } from '../../../harness/host/program-path.ts';
import { UserError } from '../../../util/errors.ts';
import { bundleCustomProtocols } from '../../deployments/kubernetes/custom-protocol-files.ts';
import { KubectlError } from '../../deployments/kubernetes/kubectl.ts';
import type { Pod } from '../../deployments/kubernetes/pods.ts';
import { resolveKubectl } from '../../deployments/kubernetes/target.ts';
import { type ExploreFile, parseExploreFile } from '../explore-file.ts';
import type { ShardedSearch } from './shard-main.ts';

const MOUNT_PATH = '/hearsay';
const PROGRAM = 'part.mjs';
const ARCHIVE = `${PROGRAM}.gz`;
/** A ConfigMap holds at most 1 MiB, so the program is compressed, and this unpacks and runs it. */
const LOADER = `import { readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { gunzipSync } from 'node:zlib';
if (Number.parseInt(process.version.slice(1), 10) < 26) {
  console.error('the image needs Node.js 26, but has ' + process.version + '; use another, such as --image node:26-slim');
  process.exit(69);
}
writeFileSync(tmpdir() + '/${PROGRAM}', gunzipSync(readFileSync('${ARCHIVE}')));
await import(tmpdir() + '/${PROGRAM}');
`;
const JOB_PREFIX = 'job/';

/** Returns whether a path refers to a Job (`job/NAME`) rather than a file. */
export const isJob = (path: string): boolean => path.startsWith(JOB_PREFIX) && !existsSync(path);

/** Returns the Job reference to pass to `merge`. */
export const jobName = (seed: string): string =>
  `${JOB_PREFIX}explore-${seed.toLowerCase().replace(/[^a-z0-9]+/g, '-')}`.slice(0, 50).replace(/-$/, '');

/**
 * Returns the manifest for `kubectl create`. The image needs only Node, because the search program is shipped in a
 * ConfigMap.
 */
export async function jobManifest(search: ShardedSearch, image: string, protocols: ProtocolSet): Promise<string> {
  const library = protocols.catalog.protocols.find(
    (protocol) => search.space.protocols.includes(protocol.name) && isProgramProtocol(protocol),
  );
  if (library !== undefined)
    throw new UserError(
      '--job does not support gossip libraries',
      library.name,
      'remove --job to search on this machine',
    );
  const { files, environment } = await bundleCustomProtocols(protocols.sources.files);
  const data = { ...files, [PROGRAM]: LOADER };
  const binaryData = { [ARCHIVE]: gzipSync(readFileSync(programPath('part.js'))).toString('base64') };
  const name = jobName(search.seed).slice(JOB_PREFIX.length);
  const securityContext = { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } };
  const container = {
    name: 'explore',
    image,
    imagePullPolicy: 'IfNotPresent',
    workingDir: MOUNT_PATH,
    command: ['node', PROGRAM, JSON.stringify(search, withMaskedSettings)],
    env: Object.entries(environment).map(([variable, value]) => ({ name: variable, value })),
    resources: { requests: { cpu: '1' } },
    securityContext,
    volumeMounts: [
      { name: 'program', mountPath: MOUNT_PATH },
      { name: 'tmp', mountPath: '/tmp' },
    ],
  };
  const pod = {
    restartPolicy: 'Never',
    enableServiceLinks: false,
    automountServiceAccountToken: false,
    securityContext: { runAsNonRoot: true, runAsUser: 1000, seccompProfile: { type: 'RuntimeDefault' } },
    containers: [container],
    volumes: [
      { name: 'program', configMap: { name } },
      { name: 'tmp', emptyDir: {} },
    ],
  };
  const sharding = {
    completionMode: 'Indexed',
    completions: search.of,
    parallelism: search.of,
    backoffLimitPerIndex: 2,
  };
  const spec = { ...sharding, template: { spec: pod } };
  const job = { apiVersion: 'batch/v1', kind: 'Job', metadata: { name }, spec };
  const program = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data, binaryData };
  return `${stringify(job)}---\n${stringify(program, { lineWidth: 0 })}`;
}

interface Job {
  readonly spec: { readonly completions?: number };
  readonly status: { readonly succeeded?: number };
}

/**
 * Returns each pod's results for the Job at `path` (`job/NAME`). Rejects with a UserError if any pod is still
 * searching.
 */
export async function readJob(path: string): Promise<{ readonly path: string; readonly file: ExploreFile }[]> {
  const kubectl = await resolveKubectl({});
  const { spec, status } = await kubectl.get<Job>(path).catch((error: unknown) => {
    if (!(error instanceof KubectlError)) throw error;
    throw new UserError(`this search cannot be read: ${error.message}`, path, 'see kubectl get jobs');
  });
  const { succeeded = 0 } = status;
  if (succeeded !== spec.completions) {
    const what = `${succeeded} of ${spec.completions} shards of this search have finished`;
    throw new UserError(what, path, `wait: kubectl wait ${path} --for=condition=complete --timeout=24h`);
  }
  const selector = `job-name=${path.slice(JOB_PREFIX.length)}`;
  const { items } = await kubectl.get<{ readonly items: readonly Pod[] }>('pods', '--selector', selector);
  const done = items.filter((pod) => pod.status.phase === 'Succeeded');
  return Promise.all(
    done.map(async ({ metadata: { name } }) => {
      const text = await kubectl.run(['logs', name]);
      return { path: name, file: await parseExploreFile(text, name) };
    }),
  );
}
