/** Hands its service a secret in each way that an adapter can. The test writes the files beside it. */
import { join } from 'node:path';

const here = (name) => join(import.meta.dirname, name);

export default {
  name: 'settings',
  program: 'node',
  command: ({ name, others, isBack }) => ({
    args: [here('service.mjs'), `--licence-key-file=${process.env.LICENCE_FILE}`],
    environment: { NAME: name, PEERS: others.map((other) => other.name).join(), IS_BACK: String(isBack) },
    files: { 'written.json': JSON.stringify({ db: { password: process.env.FOR_FILE } }) },
    initialFiles: { 'initial.conf': `port 8080\nrequirepass ${process.env.FOR_INITIAL_FILE}\n` },
    copies: { 'copied.yaml': here('template.yaml') },
  }),
  connect: ({ address }) => ({
    view: async () => (await fetch(`http://${address}:8080/`, { signal: AbortSignal.timeout(2000) })).json(),
    close() {},
  }),
  bounds: () => ({ convergenceMs: 3000 }),
  usualMembers: 2,
  usualTimeMs: 3000,
};
