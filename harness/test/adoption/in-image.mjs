// local-reads.mjs with a program that starts only in an image.
import { readFileSync } from 'node:fs';
import adapter from './local-reads.mjs';

export default {
  ...adapter,
  program: 'only-in-the-image',
  usualTimeMs: 12_000,
  inImage: {
    program: 'node',
    command: (member) => ({
      ...adapter.command(member),
      args: ['service.mjs'],
      files: { 'service.mjs': readFileSync(new URL('./service.mjs', import.meta.url), 'utf8') },
    }),
  },
};
