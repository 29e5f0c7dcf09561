/** The commands that need no extension. An extension lists its own in its index.ts. */
import type { CommandEntry } from './extension-points.ts';

export const CORE_COMMANDS: readonly CommandEntry[] = [
  {
    name: 'nemesis',
    place: ['Test:', 1],
    summary: 'inject faults into a cluster, check its properties, measure latency and bandwidth',
    isLight: true,
    load: async () => (await import('./commands/nemesis.ts')).addNemesisCommand,
  },
  {
    name: 'test',
    place: ['Test:', 2],
    summary: 'gate a release: run the scenarios of hearsay.yaml, and check their SLOs',
    load: async () => (await import('./commands/test-suite.ts')).addTestCommand,
  },
  {
    name: 'compare',
    place: ['Test:', 3],
    summary: 'compare two sets of runs, and fail on a regression',
    load: async () => (await import('./commands/compare.ts')).addCompareCommand,
  },
  {
    name: 'capacity',
    place: ['Test:', 4],
    summary: 'estimate bandwidth, failure detection and dissemination for a cluster size',
    load: async () => (await import('./commands/capacity.ts')).addCapacityCommand,
  },
  {
    name: 'check',
    place: ['Investigate:', 1],
    summary: 'analyse stored runs again, for example against other SLOs',
    load: async () => (await import('./commands/report.ts')).addCheckCommand,
  },
  {
    name: 'init',
    place: ['Set up:', 1],
    summary: 'write hearsay.yaml with measured SLOs, and a CI workflow',
    load: async () => (await import('./commands/init.ts')).addInitCommand,
  },
  {
    name: 'doctor',
    place: ['Set up:', 2],
    summary: 'show which backends and systems can run here, or test an adapter',
    load: async () => (await import('./commands/doctor.ts')).addDoctorCommand,
  },
  {
    name: 'list',
    place: ['Set up:', 3],
    summary: 'list or explain protocols, systems, faults, properties and metrics',
    load: async () => (await import('./commands/list.ts')).addListCommand,
  },
  {
    name: 'new',
    place: ['Set up:', 4],
    summary: 'scaffold a custom protocol, or an adapter for a real system',
    load: async () => (await import('./commands/scaffold.ts')).addNewCommand,
  },
  {
    name: 'replay',
    place: ['More:', 1],
    summary: 'run a plan repeatedly and count the violations, or stop at the first',
    load: async () => (await import('./commands/replay.ts')).addReplayCommand,
  },
  {
    name: 'image',
    place: ['More:', 4],
    summary: 'build the Docker image for members',
    isLight: true,
    load: async () => (await import('./commands/image.ts')).addImageCommand,
  },
  {
    name: 'clean',
    place: ['More:', 5],
    summary: 'remove what killed runs left in Docker or Kubernetes',
    load: async () => (await import('./commands/clean.ts')).addCleanCommand,
  },
];
