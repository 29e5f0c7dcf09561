/** Container settings for a real system, using a fake engine. */
import type Docker from 'dockerode';
import { afterEach, describe, expect, it } from 'vitest';
import { type FakeEngine, startFakeEngine } from './fake-engine.testkit.ts';
import { connectHosts } from './hosts/run-hosts.ts';
import { systemContainerSettings } from './system-container.ts';

describe("a real system's container", () => {
  let engine: FakeEngine | undefined;
  afterEach(() => engine?.stop());

  async function settingsWith(program: string, joins?: string): Promise<Docker.ContainerCreateOptions> {
    engine = await startFakeEngine({ ApiVersion: '1.54' });
    const [host] = await connectHosts([engine.host]);
    if (host === undefined) throw new Error('no engine');
    const command = { args: ['-a'], environment: { LEVEL: 'high' } };
    const member = { run: 'aaaaaaaa', member: 'n1', life: 2, name: 'one', network: 'net', address: '198.18.7.10' };
    return systemContainerSettings({
      host: { ...host, image: 'own' },
      image: 'shop',
      program,
      paths: new Map(),
      command,
      joins,
      ...member,
    });
  }

  it("runs the adapter's command in the member's state directory", async () => {
    const { Image, Entrypoint, Cmd, WorkingDir, Env } = await settingsWith('serf');
    expect({ Image, Entrypoint, Cmd, WorkingDir }).toEqual({
      Image: 'shop',
      Entrypoint: ['serf'],
      Cmd: ['-a'],
      WorkingDir: '/hearsay-state/2',
    });
    expect(Env).toContain('LEVEL=high');
  });

  it("runs the image's entrypoint if the adapter names no program", async () => {
    const settings = await settingsWith('');
    for (const part of ['Entrypoint', 'Cmd', 'WorkingDir']) expect(settings).not.toHaveProperty(part);
    expect(settings.Env).toContain('LEVEL=high');
  });

  it('leaves its host name and addresses to a container whose network namespace it joins', async () => {
    const settings = await settingsWith('serf', 'one-helper');
    expect(settings.HostConfig).toMatchObject({ NetworkMode: 'container:one-helper', AutoRemove: true });
    // Docker rejects these together with that network mode.
    for (const part of ['Hostname', 'MacAddress', 'NetworkingConfig']) expect(settings).not.toHaveProperty(part);
  });
});
