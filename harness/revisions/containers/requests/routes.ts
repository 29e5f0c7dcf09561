/** The requests of the Docker Engine API that a clone's build may make. Any other is refused. */
import { dialEngine } from '../../../clusters/docker/engine/engine.ts';
import type { Call, Decision, Handler } from '../proxy/server.ts';
import { refuse } from '../refusal.ts';
import type { BuildEngine } from './build-engine.ts';
import { buildKitFilter, useBuildKit } from './buildkit.ts';
import { createContainer, listContainers, useContainer, useExec } from './containers.ts';
import {
  addTag,
  buildImage,
  commitContainer,
  createImage,
  inspectImage,
  loadImages,
  pushImage,
  removeImage,
} from './images.ts';
import { connectContainer, createNetwork, inspectNetwork, listNetworks, removeNetwork } from './networks.ts';
import { createVolume, inspectOrRemoveVolume, listVolumes } from './volumes.ts';

type Route = (engine: BuildEngine, call: Call, ...parts: string[]) => Decision | Promise<Decision>;

const asItIs: Route = () => ({});

const CONTAINER_ACTIONS = 'start|stop|restart|kill|pause|unpause|wait|resize|update|rename|attach|exec';

/** By `METHOD PATH`. Of Podman's own API, below /libpod, a build may only use images. */
const ROUTES: readonly (readonly [RegExp, Route])[] = [
  [/^GET \/images\/(.+)\/json$/, inspectImage],
  [/^(?:GET|HEAD) (?:\/libpod)?\/(?:_ping|version|info|system\/df|images\/.+|distribution\/.+)$/, asItIs],
  [/^GET \/(?:swarm|nodes|services|tasks|secrets|configs|plugins)(?:\/.*)?$/, asItIs],
  [/^POST \/(?:auth|build\/cancel)$/, asItIs],
  [/^GET \/events$/, (engine, call) => ({ ...engine.onlyOwn(call), onLine: () => undefined })],
  [/^POST \/(?:containers|networks|volumes)\/prune$/, (engine, call) => engine.onlyOwn(call)],
  // Images and the build cache are the user's, so there is nothing to prune.
  [/^POST \/(?:images|build)\/prune$/, () => ({ status: 200, json: { SpaceReclaimed: 0 } })],

  [/^GET \/containers\/json$/, listContainers],
  [/^POST \/containers\/create$/, createContainer],
  [new RegExp(`^POST /containers/([^/]+)/(${CONTAINER_ACTIONS})$`), useContainer],
  [/^GET \/containers\/([^/]+)\/(json|top|logs|changes|export|stats)$/, useContainer],
  [/^(?:GET|HEAD|PUT) \/containers\/([^/]+)\/(archive)$/, useContainer],
  [/^DELETE \/containers\/([^/]+)$/, useContainer],
  [/^(?:GET|POST) \/exec\/([^/]+)\/(?:start|resize|json)$/, useExec],

  [/^GET \/networks\/?$/, listNetworks],
  [/^POST \/networks\/create$/, createNetwork],
  [/^GET \/networks\/([^/]+)$/, inspectNetwork],
  [/^DELETE \/networks\/([^/]+)$/, removeNetwork],
  [/^POST \/networks\/([^/]+)\/(connect|disconnect)$/, connectContainer],

  [/^GET \/volumes$/, listVolumes],
  [/^POST \/volumes\/create$/, createVolume],
  [/^(?:GET|DELETE) \/volumes\/([^/]+)$/, inspectOrRemoveVolume],

  [/^POST (?:\/libpod)?\/build$/, buildImage],
  [/^POST \/session$/, () => ({ upgrade: true })],
  [/^POST \/grpc$/, useBuildKit],
  [/^POST \/(?:images\/create|libpod\/images\/pull)$/, createImage],
  [/^POST \/images\/load$/, loadImages],
  [/^POST \/commit$/, commitContainer],
  [/^POST (?:\/libpod)?\/images\/.+\/tag$/, addTag],
  [/^POST \/images\/(.+)\/push$/, pushImage],
  [/^DELETE \/images\/(.+)$/, removeImage],
];

export const handlerOf = (engine: BuildEngine): Handler => ({
  dial: (protocol) => dialEngine(engine.host, protocol),
  decide: (call) => decide(engine, call),
  filter: buildKitFilter(engine),
  shown: (text) => engine.shown(text),
  onError: engine.scope.onError,
});

async function decide(engine: BuildEngine, call: Call): Promise<Decision> {
  await engine.docker();
  const request = `${call.method} ${call.path}`;
  for (const [pattern, route] of ROUTES) {
    const match = pattern.exec(request);
    if (match !== null) return route(engine, call, ...match.slice(1));
  }
  refuse(
    `the engine's request ${request}`,
    call.path.startsWith('/libpod/') ? "run containers with Docker's client on Podman's socket" : undefined,
  );
  return { upgrade: true };
}
