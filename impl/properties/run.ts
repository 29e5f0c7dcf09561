/** Properties of processes, of their APIs and of the run itself. They need no claim. */
import type { PropertyDefinitions } from './definition.ts';

export const RUN = {
  'api-calls': {
    doc: 'every call of a declared action returns, and succeeds on a healthy cluster',
    violated: 'API calls failed or hung',
    forms: {
      'fault-free': 'a call failed on a healthy cluster',
      unresponsive: 'a call did not return',
    },
    adapterNeeds: [],
    isOccasional: true,
  },
  'api-data': {
    doc: 'what actions send or write is never altered, and reaches its members on a healthy cluster',
    violated: 'data of API calls was lost or altered',
    forms: {
      undelivered: 'a healthy cluster did not deliver a message in time',
      unwritten: 'a member received what had not been sent',
      misrouted: 'a member received what was meant for others',
      duplicate: 'a process received a message twice',
      unreplicated: 'a member of a healthy cluster did not get the last value of a key in time',
      reverted: 'a member of a healthy cluster lost the last value of a key',
    },
    isOccasional: true,
    harm: 'anomaly',
  },
  assertions: {
    doc: "the invariants that a subject's glue or adapter asserts hold",
    violated: 'assertions failed',
    forms: {
      assertion: 'an assertion of the glue or adapter failed',
    },
    adapterNeeds: [],
    isOccasional: true,
  },
  'no-crash': {
    doc: 'no member crashes, apart from planned kills',
    violated: 'a member crashed',
    forms: {
      'fault-target': 'a member that had been restarted, paused or added crashed',
      bystander: 'a member that had run throughout crashed',
      'at-start': 'a process exited before it was up',
      'at-shutdown': 'a process crashed after it was told to leave or stop',
      deadlock: "a process was ended because its goroutines waited for each other's locks",
      'busy-loop': 'a process was ended because it retried a failing system call without back-off',
      unresponsive: 'a process was ended because it did not respond',
    },
    adapterNeeds: [],
    checks: 'processes',
  },
  responsiveness: {
    doc: 'after the faults, every running process of a real system responds within a bound',
    violated: 'a member ran but did not respond',
    forms: {
      never: 'a process was started, and never responded',
      stopped: 'a process stopped responding, and did not recover',
    },
    adapterNeeds: [],
    checks: 'processes',
  },
  'return-to-idle': {
    doc: "after the heal, traffic and a Go program's resources return to their idle level, without a deadlock",
    held: 'traffic subsided',
    violated: 'members did not return to idle',
    forms: {
      traffic: 'a protocol kept sending more messages than when idle',
      goroutines: 'a Go process kept more goroutines than when idle',
      descriptors: 'a Go process kept more sockets or files open than when idle',
      heap: 'a Go process kept a larger live heap than when idle',
      deadlock: 'a goroutine waited for a lock until the end',
    },
    adapterNeeds: [],
    isOccasional: true,
    followsFrom: ['named-failed-member'],
  },
  preload: {
    doc: 'the shared state was filled before the first fault',
    violated: 'the shared state was not filled',
    forms: {},
    adapterNeeds: [],
  },
  steps: {
    doc: 'every step of the scenario ran, and every wait ended by its deadline',
    violated: 'a wait timed out',
    forms: { timeout: 'a wait with onTimeout: fail missed its deadline' },
    adapterNeeds: [],
    isOccasional: true,
  },
  'fault-effect': {
    doc: 'every planned fault had a measured effect',
    held: 'faults took effect',
    violated: 'a fault had no effect',
    forms: {},
    adapterNeeds: [],
    needsFaultEffect: true,
  },
} satisfies PropertyDefinitions;
