import { expect, it } from 'vitest';
import { UnavailableError } from '../../util/errors.ts';
import { CommandError } from './shell.ts';
import { probeTwinRules } from './twin-rules.ts';

it("refuses twins with the kernel's reason and the options that it needs", async () => {
  const load = (batch: string) => Promise.reject(new CommandError(['nft'], `Operation not supported\n${batch}`));
  const error = await probeTwinRules(load, true).catch((thrown: unknown) => thrown);
  expect(error).toBeInstanceOf(UnavailableError);
  expect(error).toMatchObject({
    message: expect.stringMatching(/not supported\).*NFT_NAT/),
  });
});
