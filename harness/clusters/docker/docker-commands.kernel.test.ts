/** Tests `hearsay image` and `hearsay clean` against a real engine. */
// @module-tag slow
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { skipLoudly, startTestEngine, type TestEngine } from './engine.testkit.ts';

const UNREACHABLE_HOST = 'unix:///no/such/docker.sock';

describe.skipIf(skipLoudly('hearsay image and hearsay clean'))('with a Docker engine', () => {
  let engine: TestEngine;
  beforeAll(async () => {
    engine = await startTestEngine();
  });
  afterAll(() => engine?.stop());

  it('builds the image once, finds nothing to clean, and removes the image on request', async () => {
    const hostFlags = ['--docker-host', engine.host];
    const first = await callCli('image', ...hostFlags);
    expect(first.stdout).toMatch(/^hearsay-member:\S+: (built|up to date), \d+ MB/);
    expect((await callCli('image', ...hostFlags)).stdout).toContain('up to date');
    expect((await callCli('clean', ...hostFlags)).stdout).toBe('nothing to remove\n');
    // An unreachable engine does not prevent cleaning the others.
    const partly = await callCli('clean', ...hostFlags, '--docker-host', UNREACHABLE_HOST);
    expect(partly).toMatchObject({ code: 69, stdout: 'nothing to remove\n' });
    const { stdout } = await callCli('clean', '--remove-images', '--json', ...hostFlags);
    expect(JSON.parse(stdout)).toMatchObject({ containers: 0, networks: 0, volumes: 0, failed: [] });
    expect((await callCli('image', ...hostFlags)).stdout).toContain(': built');
  });
});
