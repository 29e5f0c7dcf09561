// @module-tag slow
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { HEARSAY_VERSION } from '../../../domain/model/version.ts';
import { addNodeImages } from '../../test/machines/engines.testkit.ts';
import { missingRequirements } from '../requirements.ts';
import { engineAt } from './engine/engine.ts';
import { skipLoudly, startPrivateEngine, type TestEngine, whyNoPrivateEngine } from './engine.testkit.ts';
import { dockerRequirements } from './requirements.ts';

describe.skipIf(skipLoudly('the member image', whyNoPrivateEngine()))('a Node that does not start in an image', () => {
  let server: TestEngine;
  beforeAll(async () => {
    server = await startPrivateEngine('image');
  });
  afterAll(() => server?.stop());

  async function missingWithBrokenNode() {
    const node = vi.spyOn(process, 'execPath', 'get').mockReturnValue('/usr/bin/false');
    const environment = { PATH: process.env.PATH, DOCKER_HOST: server.host };
    return missingRequirements(await dockerRequirements(environment).finally(() => node.mockRestore()));
  }

  it('is reported and never tagged, and the Dockerfile is built instead once its base is there', async () => {
    const tags = async () => (await engineAt(server.host).listImages()).flatMap(({ RepoTags }) => RepoTags ?? []);
    expect(await missingWithBrokenNode()).toMatchObject([{ hint: expect.stringContaining('HEARSAY_IMAGE') }]);
    expect(await tags()).toEqual([]);
    await addNodeImages(server, ['26-bookworm-slim']);
    expect(await missingWithBrokenNode()).toEqual([]);
    expect(await tags()).toContainEqual(expect.stringContaining(`hearsay-member:${HEARSAY_VERSION}-`));
  });
});
