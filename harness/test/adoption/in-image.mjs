// local-reads.mjs with a program that starts only in an image.
import { readFileSync } from 'node:fs';
import local from './local-reads.mjs';

// The service keeps nothing on disk, so under crashes it has only the default claims.
const { claims: _, ...adapter } = local;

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
