/** The calls that a build may make to the engine's BuildKit. Field numbers are those of control.proto and gateway.proto. */
import { grpcRelay, type MethodFilter } from '../proxy/grpc.ts';
import { serveHttp2 } from '../proxy/http2.ts';
import { encodeEntry, mapOf, stringOf, valuesOf } from '../proxy/protobuf.ts';
import type { Decision } from '../proxy/server.ts';
import { refuse } from '../refusal.ts';
import type { BuildEngine } from './build-engine.ts';
import { CACHE_NAMESPACE, checkExporter } from './images.ts';

const CONTROL = { exporter: 3, exporterAttrs: 4, frontendAttrs: 7, cache: 8, entitlements: 9, exporters: 13 };
const GATEWAY = { frontendOpt: 3 };
const CACHE = { exportRef: 1, exports: 4 };

/** These read, report, or carry the files and credentials of a solve. */
const HARMLESS = new RegExp(
  `^/(${[
    'moby\\.buildkit\\.v1\\.Control/(Status|Session|ListWorkers|Info|DiskUsage|ListenBuildHistory|UpdateBuildHistory)',
    'moby\\.buildkit\\.v1\\.frontend\\.LLBBridge/(Resolve\\w+|Read\\w+|Stat\\w+|Evaluate|Ping|Return|Inputs|Warn)',
    'containerd\\.services\\.content\\.v1\\.Content/(Info|Read)',
    'opentelemetry\\.proto\\.collector\\.[\\w.]+/\\w+',
    'grpc\\.health\\.[\\w.]+/\\w+',
  ].join('|')})$`,
);

async function checkSolve(engine: BuildEngine, request: Buffer): Promise<void> {
  const network = mapOf(request, CONTROL.frontendAttrs)['force-network-mode'];
  for (const name of valuesOf(request, CONTROL.entitlements).map(String))
    refuse(name === 'network.host' || network === 'host' ? "the host's network" : `the entitlement ${name}`);
  for (const cache of valuesOf(request, CONTROL.cache)) {
    const types = valuesOf(cache, CACHE.exports).map((entry) => stringOf(entry, 1));
    for (const type of [...types, ...(stringOf(cache, CACHE.exportRef) ? ['registry'] : [])])
      if (type !== 'inline' && type !== 'local') refuse(`an export of its cache to ${type}`);
  }
  const exporters = valuesOf(request, CONTROL.exporters).map((each) => ({
    Type: stringOf(each, 1),
    Attrs: mapOf(each, 2),
  }));
  const deprecated = { Type: stringOf(request, CONTROL.exporter), Attrs: mapOf(request, CONTROL.exporterAttrs) };
  for (const exporter of [...exporters, deprecated]) await checkExporter(engine, exporter);
}

export function buildKitFilter(engine: BuildEngine): MethodFilter {
  const withOwnCaches = (request: Buffer, field: number): Buffer =>
    Buffer.concat([request, encodeEntry(field, `build-arg:${CACHE_NAMESPACE}`, engine.scope.cacheNamespace)]);
  return (method) => {
    if (method === '/moby.buildkit.v1.Control/Solve')
      return (request) => checkSolve(engine, request).then(() => withOwnCaches(request, CONTROL.frontendAttrs));
    if (method === '/moby.buildkit.v1.frontend.LLBBridge/Solve')
      return async (request) => withOwnCaches(request, GATEWAY.frontendOpt);
    if (!HARMLESS.test(method)) refuse(`the call ${method} of BuildKit`);
    return undefined;
  };
}

export const useBuildKit = (engine: BuildEngine): Decision => ({
  upgrade: (client, upstream) => serveHttp2(client, grpcRelay(upstream, buildKitFilter(engine), engine.scope.onError)),
});
