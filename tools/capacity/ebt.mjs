import { createHash } from 'node:crypto';
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';

/**
 * The library leaves discovery to the application. Each member picks `picks` others by a hash, which gives a random
 * graph with a mean degree of up to twice that. Of two neighbours, the one that starts later dials.
 */
function peersToDial({ name, others }, picks) {
  const names = [name, ...others.map((other) => other.name)];
  const hasPicked = (from, to) => {
    const rank = (other) => createHash('sha256').update(`${from} ${other}`).digest().readUInt32BE();
    const limit = rank(to);
    return names.filter((other) => other !== from && rank(other) < limit).length < picks;
  };
  return others
    .filter((other) => other.name.localeCompare(name, 'en', { numeric: true }) < 0)
    .filter((other) => hasPicked(name, other.name) || hasPicked(other.name, name));
}

export default {
  name: 'ebt',
  program: 'node',
  workloads: ['broadcast'],
  command: (member) => ({
    args: [fileURLToPath(new URL('ebt-member.mjs', import.meta.url))],
    environment: {
      HOST: member.address,
      PEERS: JSON.stringify(peersToDial(member, 3).map((peer) => peer.address)),
    },
  }),
  connect({ address }) {
    async function request(options) {
      const response = await fetch(`http://${address}:8080/messages`, options);
      if (!response.ok) throw new Error(await response.text());
      return response;
    }
    return {
      async operate(_operation, message) {
        await request({ method: 'POST', body: message, signal: AbortSignal.timeout(2000) });
        return { type: 'ok' };
      },
      async onDelivery(deliver) {
        createInterface({ input: Readable.fromWeb((await request()).body) })
          .on('line', deliver)
          .on('error', () => {}); // The stream breaks when hearsay kills the member.
      },
      close() {},
    };
  },
  bounds: () => ({ convergenceMs: 15_000 }),
  usualMembers: 4,
  usualTimeMs: 20_000,
};
