/**
 * Images keep their names, since Dockerfiles refer to each other by them. Each tag that a request is about to move is
 * recorded, so that exactly those are put back, and none that the user moves meanwhile.
 */
import { isPinned, preserveTag, restoreTagLater } from '../../image-tags.ts';
import type { Call, Decision, Forward } from '../proxy/server.ts';
import { allowOnly, namesIn, refuse } from '../refusal.ts';
import { type BuildEngine, notFound } from './build-engine.ts';
import { checkPull, hideComposeImage } from './compose-images.ts';
import { networkFor } from './networks.ts';

/** The build argument that prefixes the ids of cache mounts (Dockerfile reference, BuildKit built-in build args). */
export const CACHE_NAMESPACE = 'BUILDKIT_CACHE_MOUNT_NS';

/** As the engine lists it. */
const canonical = (name: string): string =>
  name.replace(/^(index\.)?docker\.io\/(library\/)?|^library\//, '') + (/:[^/]*$/.test(name) ? '' : ':latest');

async function preserve(engine: BuildEngine, given: string): Promise<void> {
  if (given === '' || isPinned(given)) return;
  const name = canonical(given);
  await engine.once(`tag ${name}`, () => preserveTag({ name, host: engine.host }, engine.scope.tags));
}

/** For a tag that a request is about to give to an image of the build's. */
async function takeOver(engine: BuildEngine, name: string): Promise<void> {
  await preserve(engine, name);
  engine.ownImages.add(canonical(name));
}

/** Podman's own API puts a name without a registry into `localhost`. */
const asStored = ({ path }: Call, name: string): string =>
  path.startsWith('/libpod/') && name !== '' && !/^([^/]*[.:][^/]*|localhost)\//.test(name)
    ? `localhost/${name}`
    : name;

function nameIn(call: Call, key: string): string {
  const [name, tag] = [call.query.get(key) ?? '', call.query.get('tag')];
  return asStored(call, name && tag ? `${name.replace(/:[^/]*$/, '')}:${tag}` : name);
}

/** Only the response names the images of an archive, and those that the classic builder pulls. */
async function preservingReported(engine: BuildEngine): Promise<Forward> {
  const images = await (await engine.docker()).listImages();
  return {
    async onLine(line) {
      const reported = /(?:Loaded image:|"Status: Downloaded newer image for) ([\w./:@-]+)/.exec(line)?.[1];
      if (reported === undefined || isPinned(reported)) return;
      const name = canonical(reported);
      const id = images.find(({ RepoTags }) => RepoTags?.some((each) => canonical(each) === name))?.Id;
      engine.pulled.add(name);
      engine.ownImages.add(name);
      await engine.once(`tag ${name}`, () => restoreTagLater({ name, host: engine.host }, id, engine.scope.tags));
    },
  };
}

export const loadImages = preservingReported;

/** A pull, or an import. */
export async function createImage(engine: BuildEngine, call: Call): Promise<Decision> {
  const pulled = call.query.get('reference') ?? nameIn(call, 'fromImage');
  const isEveryTag = call.query.has('fromImage') ? !/[:@][^/]*$/.test(pulled) : call.query.get('alltags') === 'true';
  if (pulled !== '' && isEveryTag) refuse(`all tags of ${pulled}`);
  if (pulled === '') return addTag(engine, call);
  const name = canonical(pulled);
  checkPull(engine, name);
  engine.pulled.add(name);
  await preserve(engine, pulled);
  // A pull that fails leaves the user's image under the name. The engine may report that in the stream.
  let hasFailed = false;
  return {
    onLine(line) {
      hasFailed ||= /"error(Detail)?":/.test(line);
    },
    onComplete() {
      if (!hasFailed) engine.ownImages.add(name);
    },
  };
}

export async function addTag(engine: BuildEngine, call: Call): Promise<Decision> {
  await takeOver(engine, nameIn(call, 'repo'));
  return {};
}

export async function commitContainer(engine: BuildEngine, call: Call): Promise<Decision> {
  const reference = call.query.get('container') ?? '';
  const id = await engine.container(reference);
  if (id === undefined) throw notFound(`No such container: ${reference}`);
  call.query.set('container', id);
  return addTag(engine, call);
}

export async function inspectImage(engine: BuildEngine, _: Call, name: string): Promise<Decision> {
  if (!isPinned(name)) await hideComposeImage(engine, canonical(name));
  return {};
}

/** An image that is removed by its id could not be put back, so it stays. */
export async function removeImage(engine: BuildEngine, _: Call, name: string): Promise<Decision> {
  const { RepoTags } = await (await engine.docker()).getImage(name).inspect();
  if (!RepoTags?.some((each) => canonical(each) === canonical(name))) return { status: 200, json: [] };
  await preserve(engine, name);
  return {};
}

function checkPush(engine: BuildEngine, name: string): void {
  if (!engine.scope.pushable.map(canonical).includes(canonical(name))) refuse(`a push of ${name}`);
}

export function pushImage(engine: BuildEngine, { query }: Call, name: string): Decision {
  checkPush(engine, query.get('tag') ? `${name}:${query.get('tag')}` : name);
  return {};
}

export interface Exporter {
  readonly Type?: string;
  readonly Attrs?: Readonly<Record<string, string>> | null;
}

/** The other exporters send their result to the client (Docker Build manual, Exporters). */
export async function checkExporter(engine: BuildEngine, { Type = '', Attrs }: Exporter): Promise<void> {
  if (/^(local|tar|oci|docker|cacheonly|)$/.test(Type)) return;
  if (!/^(moby|image)$/.test(Type)) refuse(`the exporter ${Type}`);
  for (const name of (Attrs?.name ?? '').split(',')) {
    // An empty value means true.
    if (!/^(0|f|false)$/i.test(Attrs?.push ?? 'false')) checkPush(engine, name);
    await takeOver(engine, name);
  }
}

const DOCKER_PARAMETERS = `t dockerfile remote q nocache cachefrom pull rm forcerm memory memswap cpu[a-z]+ shmsize ulimits
  buildargs labels squash networkmode extrahosts platform target outputs version session buildid isolation`;
/** Of Podman's pkg/bindings/images/build.go, those that only shape the image or restrict its build. */
const PODMAN_PARAMETERS = `annotations compatvolumes createdannotation dropcaps excludes from httpproxy identitylabel
  idmappingoptions ignore inherit[a-z]+ jobs layers nsoptions omithistory output outputformat pullpolicy retry retry-delay
  rewritetimestamp seccomp secrets setenv skipunusedstages sourcedateepoch timestamp tlsVerify unset[a-z]+`;
const BUILD_PARAMETERS = namesIn(`${DOCKER_PARAMETERS} ${PODMAN_PARAMETERS}`);

export async function buildImage(engine: BuildEngine, call: Call): Promise<Decision> {
  const { query } = call;
  const given = [...query].filter(([, value]) => !/^(null|\[]|\{}|0|false)$/.test(value));
  allowOnly(Object.fromEntries(given), BUILD_PARAMETERS, (field) => `an image build with ${field}`);
  for (const { Name, Host, Path } of JSON.parse(query.get('nsoptions') || '[]') ?? [])
    if (Name !== 'user' && (Host || Path)) refuse(`an image build in the ${Name} namespace of ${Path || 'the host'}`);
  const network = query.get('networkmode') ?? '';
  // Podman gives a number, and the rest in nsoptions.
  if (!/^(default|none|\d?)$/.test(network)) {
    const own = await networkFor(engine, network);
    if (own === undefined) refuse(`the network ${network}`);
    query.set('networkmode', own ?? network);
  }
  for (const name of [...query.getAll('t'), ...query.getAll('output')]) await takeOver(engine, asStored(call, name));
  for (const exporter of JSON.parse(query.get('outputs') || '[]') ?? []) await checkExporter(engine, exporter);
  if (query.get('version') === '2') {
    const args = { ...JSON.parse(query.get('buildargs') || '{}'), [CACHE_NAMESPACE]: engine.scope.cacheNamespace };
    query.set('buildargs', JSON.stringify(args));
  }
  return preservingReported(engine);
}
