// An adapter for mesh.mjs. A member's neighbours are the next `degree` members of a ring.
import { fileURLToPath } from 'node:url';
import relay from './adapter.mjs';

export default {
  name: 'mesh',
  program: 'node',
  workloads: ['broadcast'],
  settings: {
    degree: { default: 12, min: 2, max: 1000, unit: '', doc: 'the most neighbours of a member', source: 'own' },
    fanout: { default: 'degree', values: ['degree', 'log'], unit: '', doc: '`log` is log2 of the size', source: 'own' },
    busyMs: {
      default: 0,
      min: 0,
      max: 100,
      unit: 'ms',
      doc: 'the CPU time that a member burns in 100 ms',
      source: 'own',
    },
  },
  usualMembers: 4,
  usualTimeMs: 12_000,
  command({ address, place, others, settings }) {
    const degree = settings.fanout === 'log' ? Math.ceil(Math.log2(others.length + 1)) : settings.degree;
    const neighbours = [...others.slice(place), ...others.slice(0, place)].slice(0, degree);
    return {
      args: [fileURLToPath(new URL('./mesh.mjs', import.meta.url))],
      environment: {
        SELF: address,
        BUSY_MS: `${settings.busyMs}`,
        NEIGHBOURS: neighbours.map((other) => other.address).join(),
      },
    };
  },
  connect(member) {
    const { view: _, ...client } = relay.connect(member);
    return client;
  },
};
