// An adapter for primary.mjs, without claims. With `isSplit`, each member has its own state.
import { fileURLToPath } from 'node:url';

export default {
  name: 'primary',
  program: 'node',
  workloads: ['lin-kv', 'unique-ids'],
  isLinearizable: true,
  settings: { isSplit: { default: false, unit: '', doc: 'a seeded bug', source: 'own' } },
  usualMembers: 3,
  command: ({ place, others, settings }) => ({
    args: [fileURLToPath(new URL('./primary.mjs', import.meta.url))],
    environment: place === 0 || settings.isSplit ? {} : { PRIMARY: `http://${others[0].address}:8080` },
  }),
  connect: ({ name, address, others }) => ({
    async view() {
      await fetch(`http://${address}:8080`, { signal: AbortSignal.timeout(2000) });
      return Object.fromEntries([{ name }, ...others].map((member) => [member.name, 'alive']));
    },
    async operate(f, argument) {
      const body = JSON.stringify({ f, argument });
      const options = { method: 'POST', body, signal: AbortSignal.timeout(2000) };
      const value = await (await fetch(`http://${address}:8080`, options)).json();
      return value === false ? { type: 'fail', error: 'another value' } : { type: 'ok', value };
    },
    close() {},
  }),
};
