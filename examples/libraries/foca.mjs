/**
 * foca, a SWIM library for Rust, as a simulator protocol: this file declares its guarantees, and `program` runs it.
 *   hearsay nemesis --protocol ./examples/libraries/foca.mjs --partition --kill
 */
const second = 1000;

/** Timings of `Config::new_lan`, in ms. */
const PROBE_MS = second;
const ANNOUNCE_TO_DOWN_MS = 65 * second;

const claim = (property, statement, source) => ({ property, strength: 'guaranteed', statement, source });

export default {
  name: 'foca',
  role: 'membership',
  workloads: ['membership'],
  /** The directory of a Rust program, relative to this file. */
  program: './foca',
  settings: {
    timeScale: {
      default: 1,
      quick: 0.1,
      unit: 'ratio',
      doc: "Multiplier for the timings of foca's LAN configuration, except remove_down_after.",
      source: 'this file',
      min: 0.1,
      max: 1,
    },
    joinRetryMs: {
      default: second,
      quick: 300,
      unit: 'ms',
      doc: 'Interval between announcements to the seeds while a member knows no peer.',
      source: 'this file',
      min: 100,
      max: 10 * second,
    },
    announceUntilActive: {
      default: true,
      unit: 'flag',
      doc: "A member with a new identity also announces to its seeds until foca reports `Active`. foca's example agent does not.",
      source: 'this file',
    },
  },
  converges: true,
  claims: [
    claim(
      'convergence',
      'After the heal, all members list exactly the running members.',
      'foca 2.0.0, Config::periodic_announce_to_down_members',
    ),
    claim('detection', 'Every member marks a crashed member down.', 'SWIM, sections 3.1 and 4.2'),
  ],
  assistance: ({ announceUntilActive }, { effects }) =>
    effects.length === 0
      ? undefined
      : `the wrapper, not foca, announces a member to its seeds while it is alone${announceUntilActive ? ' or not active' : ''}`,
  bounds({ timeScale, joinRetryMs }, { n }) {
    const suspicionMs = 4 * Math.max(1, Math.log10(n)) * PROBE_MS;
    return {
      // A member probes all others, in a new order each round.
      detectionMs: timeScale * ((2 * n + 1) * PROBE_MS + suspicionMs) + second,
      convergenceMs: timeScale * 10 * ANNOUNCE_TO_DOWN_MS + joinRetryMs + second,
    };
  },
};
