/** Removes what a clone's build has created on its engines. */
import type Docker from 'dockerode';
import { connectEngine, removeContainer } from '../../clusters/docker/engine/engine.ts';
import { BUILD_LABEL, type BuildEngine, orMissing } from './requests/build-engine.ts';

/** Stored before an engine is changed, so that another process can clean up. */
export interface ContainerRecord {
  readonly id: string;
  readonly engines: readonly { readonly host: string | undefined; readonly anonymousVolumes: readonly string[] }[];
}

/** The engine may be removing a container itself, or still be creating one for a client that has gone. */
const ATTEMPTS = 20;
const RETRY_MS = 250;

/** Resolves to whether all are gone. */
export async function removeContainers({ id, engines }: ContainerRecord): Promise<boolean> {
  const results = engines.map(async ({ host, anonymousVolumes }) => {
    const docker = await connectEngine(host);
    for (let attempt = 1; attempt <= ATTEMPTS; attempt++) {
      if (
        await removeAll(docker, id, anonymousVolumes).then(
          () => true,
          () => false,
        )
      )
        return true;
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
    return false;
  });
  return (await Promise.allSettled(results)).every((each) => each.status === 'fulfilled' && each.value);
}

async function removeAll(docker: Docker, id: string, anonymousVolumes: readonly string[]): Promise<void> {
  const filters = { label: [`${BUILD_LABEL}=${id}`] };
  const containers = await docker.listContainers({ all: true, filters });
  await Promise.all(containers.map(({ Id }) => orMissing(removeContainer(docker.getContainer(Id), { v: true }))));
  for (const { Id } of await docker.listNetworks({ filters })) await orMissing(docker.getNetwork(Id).remove());
  const named = (await docker.listVolumes({ filters })).Volumes ?? [];
  for (const name of [...named.map(({ Name }) => Name), ...anonymousVolumes])
    await orMissing(docker.getVolume(name).remove());
}

/** Only root could remove what a container has written as another user. An image without chmod leaves it. */
export async function releaseFiles(engine: BuildEngine): Promise<void> {
  if (process.getuid?.() === 0) return;
  const docker = await engine.docker();
  for (const [Image, paths] of engine.writers) {
    const Binds = [...paths].map((path, index) => `${path}:/hearsay/${index}`);
    const command = { Entrypoint: ['chmod'], Cmd: ['-R', 'a+rwX', '/hearsay'], User: '0' };
    const container = await docker.createContainer({
      Image,
      ...command,
      Labels: engine.labelled({}),
      HostConfig: { Binds, NetworkMode: 'none' },
    });
    await container
      .start()
      .then(
        () => container.wait(),
        () => undefined,
      )
      .finally(() => removeContainer(container, { v: true }));
  }
}
