/** The proxy of one build, with its real rules. */
import { join } from 'node:path';
import { onTestFinished, vi } from 'vitest';
import { Scratch } from '../../../host/scratch.ts';
import { Cleanup } from '../../cleanup.ts';
import type { BindMounts } from '../mounts/bind-mounts.ts';
import { startProxy } from '../proxy/server.ts';
import { DISPOSABLE_VARIABLE, RefusalError } from '../refusal.ts';
import { BuildEngine } from './build-engine.ts';
import { handlerOf } from './routes.ts';

export async function proxyFor(host: string) {
  vi.stubEnv(DISPOSABLE_VARIABLE, undefined);
  const [scratch, tags, refusals] = [new Scratch(), new Cleanup(), [] as string[]];
  const engine = new BuildEngine(
    host,
    {
      ...{ id: 'hearsay-1', binds: {} as BindMounts, tags, cacheNamespace: 'own', pushable: [] },
      networkClient: undefined,
      withhold: () => undefined,
      onError: (error) => void (error instanceof RefusalError && refusals.push(error.message)),
    },
    () => undefined,
  );
  const socket = join(scratch.path, 'socket');
  const close = await startProxy(socket, handlerOf(engine));
  onTestFinished(async () => {
    await close();
    await tags.run();
    scratch.remove();
    vi.unstubAllEnvs();
  });
  return { socket, refusals };
}
