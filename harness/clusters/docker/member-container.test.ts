/** Member container settings for engines of different versions and capabilities, using fake engines. */
import type Docker from 'dockerode';
import { afterEach, describe, expect, it } from 'vitest';
import { type FakeEngine, startFakeEngine } from './fake-engine.testkit.ts';
import { connectHosts } from './hosts/run-hosts.ts';
import { checkAddresses, memberSettings } from './member-container.ts';

const ADDRESS = '198.18.7.10';
const MAC_ADDRESS = '02:42:c6:12:07:0a';

describe('a member of the docker cluster', () => {
  let engine: FakeEngine | undefined;
  afterEach(() => engine?.stop());

  async function settingsOn(version: object, info: object = {}): Promise<Docker.ContainerCreateOptions> {
    engine = await startFakeEngine(version, { 'GET /info': { body: info } });
    const [host] = await connectHosts([engine.host]);
    if (host === undefined) throw new Error('no engine');
    const run = { run: 'aaaaaaaa', member: 'n1', name: 'one', network: 'net', address: ADDRESS };
    return memberSettings({ host: { ...host, image: 'i' }, ...run, clock: undefined, hasSmallDisk: false });
  }

  it.each([
    // Podman has this version, and reads the endpoint's.
    ['1.41', MAC_ADDRESS, MAC_ADDRESS],
    ['1.43', MAC_ADDRESS, MAC_ADDRESS],
    ['1.44', MAC_ADDRESS, undefined],
    ['1.54', MAC_ADDRESS, undefined],
  ])('has its MAC address in the field that API %s honours', async (ApiVersion, ofEndpoint, ofContainer) => {
    const { NetworkingConfig: networks, MacAddress: containerMac } = await settingsOn({ ApiVersion });
    expect(networks?.EndpointsConfig?.net?.IPAMConfig).toEqual({ IPv4Address: ADDRESS });
    expect([networks?.EndpointsConfig?.net?.MacAddress, containerMac]).toEqual([ofEndpoint, ofContainer]);
  });

  it('has a CPU quota only if the engine supports quotas', async () => {
    expect((await settingsOn({ ApiVersion: '1.54' }, { CpuCfsQuota: true })).HostConfig?.NanoCpus).toBe(1e9);
    await engine?.stop();
    const { HostConfig: limits } = await settingsOn({ ApiVersion: '1.54' }, { CpuCfsQuota: false });
    expect(limits).not.toHaveProperty('NanoCpus');
    expect(limits?.Memory).toBeGreaterThan(0);
  });

  it('is rejected if the engine assigns different addresses than requested', () => {
    checkAddresses(ADDRESS, { IPAddress: ADDRESS, MacAddress: MAC_ADDRESS.toUpperCase() });
    const random = { IPAddress: ADDRESS, MacAddress: '7e:11:22:33:44:55' };
    expect(() => checkAddresses(ADDRESS, random)).toThrowErrorMatchingInlineSnapshot(
      `[UnavailableError: the Docker engine did not assign a member the addresses 198.18.7.10 02:42:c6:12:07:0a (given: 198.18.7.10 7e:11:22:33:44:55); use another engine]`,
    );
    expect(() => checkAddresses(ADDRESS, undefined)).toThrowErrorMatchingInlineSnapshot(
      `[UnavailableError: the Docker engine did not assign a member the addresses 198.18.7.10 02:42:c6:12:07:0a (given: undefined undefined); use another engine]`,
    );
  });
});
