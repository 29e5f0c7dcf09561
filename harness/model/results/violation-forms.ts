/**
 * The forms in which each property can be violated. Users' files name them, so a released form keeps its name and its
 * meaning.
 */
import { didYouMean } from '../../util/did-you-mean.ts';
import { UserError, unknownName } from '../errors.ts';
import type { Expectation } from './expectation.ts';

const CORRECTIONS = {
  never: 'a running member stayed suspected or marked dead',
  late: 'a running member was marked alive again, but after the bound',
  'missing-member': 'a final view lacked the current life of a running member',
  'unissued-incarnation': 'a view had an incarnation before its owner did',
  'illegal-transition': "a status changed against the protocol's rules",
};

const FAILED_REQUESTS = {
  'during-fault': 'a request failed during a fault, or within 1 s of one',
  'fault-free': 'a request failed at another time',
};

const FORMS = {
  convergence: {
    diverged: 'the final views differed, other than in the members that they list',
    late: 'the views became equal, but after the bound',
    flapping: 'the views became equal, but kept diverging again for longer than the bound',
    'missing-member': 'a final view lacked a running member that had been restarted, paused or added',
    'missing-bystander': 'a final view lacked a member that ran throughout',
    'departed-member': 'a final view listed a member that was down as alive or suspect',
    'suspected-member': 'a final view listed a running member as suspect',
    'wrong-address': 'a final view listed a running member at a wrong address',
  },
  readiness: {
    never: 'a member never became ready',
    lost: 'a member became ready, but did not stay so',
  },
  'lost-writes': {
    'during-fault': 'no member has a write that was made during a fault, or within 1 s of one',
    'fault-free': 'no member has a write that was made at another time',
    unreplicated: 'only some members have a write',
    'low-count': 'a counter is below the sum of the acknowledged additions',
  },
  'phantom-values': {
    unwritten: 'a value was read that no client wrote',
    'failed-write': 'a write took effect although it had failed',
    'wrong-version': 'a version did not match its key, its value or its write',
    duplicate: 'a set listed an element twice',
  },
  'stale-reads': {
    'during-fault': 'the read, or the write that it missed, was made during a fault, or within 1 s of one',
    'fault-free': 'both the read and the write that it missed were made at other times',
    'non-monotonic': 'a member returned an older version than it had before',
  },
  'version-order': {
    reverted: 'a member went back to an older version',
    causality: 'a write got an older version than the one that it replaced',
    reused: 'one version identified several writes',
    reassigned: 'one write had several versions',
  },
  linearizability: {
    'stale-read': 'a read missed an update that had taken effect',
    unwritten: 'a read returned a value that had not been written',
    'non-atomic-cas': 'a compare-and-set was not atomic',
  },
  answers: {
    duplicate: 'an id was returned twice',
    malformed: 'a response had no id',
    altered: 'an echo differed from what was sent',
    ...FAILED_REQUESTS,
  },
  log: {
    skipped: 'a poll skipped a message',
    unseen: 'no poll returned an acknowledged message',
    reused: 'one offset was assigned to two messages',
    duplicate: 'a message had two offsets',
    unwritten: 'a poll returned a message that had not been sent',
    'reordered-poll': 'a poll returned offsets out of order',
    'reordered-send': 'a later message got a lower offset',
    reverted: 'a committed offset went back',
    malformed: 'a response had no offset',
  },
  isolation: {
    cycle: 'transactions formed a dependency cycle',
    'aborted-read': 'a transaction read the write of an aborted one',
    'intermediate-read': 'a transaction read a value that its writer later overwrote',
    internal: "a read contradicted its own transaction's operations",
    unwritten: 'a transaction read a value that none wrote',
    malformed: 'a response did not match its request',
  },
  availability: FAILED_REQUESTS,
  answered: {
    unresponsive: 'a member stopped responding',
    refused: 'no request of some type succeeded',
  },
  delivery: {
    duplicate: 'a member delivered a broadcast twice',
    altered: 'members delivered different values for one broadcast',
    unwritten: 'a member delivered what had not been sent',
    reused: 'an origin gave conflicting ids or values to its broadcasts',
    undelivered: 'a view listed a broadcast that its member never delivered',
  },
  coverage: {
    'fault-free': 'too many deliveries were missing without faults',
    'during-fault': 'too many deliveries were missing only under mild faults',
  },
  detection: {
    never: 'an observer kept a crashed member alive in its view',
    'suspected-only': 'an observer suspected a crashed member, but did not mark it dead while it was down',
    late: 'an observer marked a crashed member dead, but after the bound',
  },
  ghosts: {
    'old-address': 'a view kept the old address, id or name of a member that was restarted or rolled out',
    'removed-member': 'a view kept a member that had left or was shut down',
    'crashed-member': 'a view kept a member that crashed and stayed down',
    'evicted-member': 'a view kept an entry although an operator step was applied to it',
    'unknown-member': 'a view had an entry that matches no member',
  },
  'graceful-leave': {
    'marked-dead': 'a member that left was marked dead',
    'while-joining': 'a member that left before it had fully joined was marked dead',
  },
  failover: {
    'no-takeover': 'no member had taken over from a crashed owner within the bound',
    'stale-owner': 'a member had taken over, but a view still listed the crashed owner',
  },
  'needless-failover': {
    bystander: 'an owner that had run throughout was replaced',
    'fault-target': 'an owner that had been restarted, paused or added was replaced',
  },
  service: {
    'member-down': 'a write failed after the bound, while another member was down',
    'during-fault': 'a write failed with all members up, during a fault or within 1 s of one',
    'fault-free': 'a write failed after the bound, with all members up and no fault active',
  },
  'final-availability': {
    'full-outage': 'every member refused or failed requests',
    'partial-outage': 'some members did not serve clients, while others did',
    unreadable: 'keys could not be read',
  },
  'join-before-serving': {
    restart: 'a member served clients too early after a restart',
    'first-start': 'a member served clients too early after its first start',
  },
  survival: {
    bystander: 'a member that had run throughout was shut down',
    'fault-target': 'a member that had been restarted, paused or added was shut down',
  },
  accuracy: {
    bystander: 'a member that had run throughout was marked dead',
    'fault-target': 'a member that had been restarted, paused or added was marked dead',
  },
  refutation: { ...CORRECTIONS, unprovoked: 'a member raised its incarnation although none suspected it' },
  reinstatement: CORRECTIONS,
  'membership-legality': {
    'illegal-transition': 'a status changed against the member lifecycle',
    'without-convergence': 'a leader moved a member without convergence',
  },
  'cluster-isolation': {
    merged: 'a member of one cluster listed a member of the other',
  },
  'broadcast-safety': {
    undelivered: 'a correct member never delivered a broadcast',
    duplicate: 'a member delivered a broadcast twice',
    altered: 'members delivered different values for one broadcast',
    unwritten: 'a member delivered what had not been sent',
  },
  'mass-conservation': {
    'one-sided': 'an exchange took effect on only one member',
    unbalanced: 'the two sides of an exchange did not cancel out',
    duplicate: 'a step took effect twice',
    drift: "a member's value changed without an exchange",
  },
  estimate: {
    inaccurate: 'an estimate was out of tolerance',
    late: 'no epoch completed within the bound',
    'wrong-input': 'a member entered an epoch with a wrong input',
    'wrong-read': "a read did not return the member's estimate",
  },
  'consensus-safety': {
    agreement: 'members decided different values',
    validity: 'a value was decided that no client proposed',
    irrevocability: 'a member decided twice',
  },
  'consensus-termination': {
    undecided: 'no member decided an instance',
    'partly-decided': 'only some members decided an instance',
  },
  'api-calls': {
    'fault-free': 'a call failed on a healthy cluster',
    unresponsive: 'a call did not return',
  },
  'api-data': {
    undelivered: 'a healthy cluster did not deliver a message in time',
    unwritten: 'a member received what had not been sent',
    misrouted: 'a member received what was meant for others',
    duplicate: 'a process received a message twice',
    unreplicated: 'a member of a healthy cluster did not get the last value of a key in time',
    reverted: 'a member of a healthy cluster lost the last value of a key',
  },
  assertions: {
    assertion: 'an assertion of the glue or adapter failed',
  },
  'no-crash': {
    'fault-target': 'a member that had been restarted, paused or added crashed',
    bystander: 'a member that had run throughout crashed',
    'at-start': 'a process exited before it was up',
    'at-shutdown': 'a process crashed after it was told to leave or stop',
    deadlock: "a process was ended because its goroutines waited for each other's locks",
    'busy-loop': 'a process was ended because it retried a failing system call without back-off',
    unresponsive: 'a process was ended because it did not respond',
  },
  responsiveness: {
    never: 'a process was started, and never responded',
    stopped: 'a process stopped responding, and did not recover',
  },
  'return-to-idle': {
    traffic: 'a protocol kept sending more messages than when idle',
    goroutines: 'a Go process kept more goroutines than when idle',
    descriptors: 'a Go process kept more sockets or files open than when idle',
    heap: 'a Go process kept a larger live heap than when idle',
    deadlock: 'a goroutine waited for a lock until the end',
  },
};

export type Form = { [Property in keyof typeof FORMS]: keyof (typeof FORMS)[Property] }[keyof typeof FORMS];

/**
 * By property, each form with its meaning. The first is the default. A property that is never `invalid` has no entry.
 */
export const VIOLATION_FORMS: Readonly<Record<string, Readonly<Record<string, string>>>> = FORMS;

/** `property` may be written as `PROTOCOL/PROPERTY`. The first form is the default. */
export const formsOf = (property: string): string[] =>
  Object.keys(VIOLATION_FORMS[property.slice(property.lastIndexOf('/') + 1)] ?? {});

/**
 * Parses the value of one key of `expect`: a reason, a mapping with `form` and `reason`, or a list of such mappings.
 */
export function parseExpectations(property: string, value: unknown): Expectation[] {
  if (formsOf(property).length === 0) {
    const hint = 'hearsay list properties names them';
    throw unknownName('expect needs a property that can be violated', property, Object.keys(FORMS), hint);
  }
  const items: unknown[] = Array.isArray(value) && value.length > 0 ? value : [value];
  const parsed = items.map((item) => parseExpectation(property, item));
  const repeated = parsed.find(({ form }, index) => parsed.findIndex((other) => other.form === form) < index);
  if (repeated === undefined) return parsed;
  throw new UserError(`a form of ${property} is expected twice`, repeated.form, 'give each form one reason');
}

function parseExpectation(property: string, item: unknown): Expectation {
  const forms = formsOf(property);
  const fields = typeof item === 'object' && item !== null ? item : { reason: item };
  const { form: written = forms[0], reason, ...others } = fields as Record<string, unknown>;
  const form = typeof written === 'string' ? written.toLowerCase() : written;
  const example = (name: unknown): string => `write ${property}: { form: ${name}, reason: "why it is accepted" }`;
  const [other] = Object.keys(others);
  if (other !== undefined) {
    const hint = didYouMean(other, ['form', 'reason']) + example(forms.includes(other) ? other : forms[0]);
    throw new UserError('an expected failure has an unknown key', other, hint);
  }
  if (typeof form !== 'string' || !forms.includes(form)) {
    const given = typeof form === 'string' ? form : JSON.stringify(form);
    throw unknownName(`${property} has no such form`, given, forms, `use one of: ${forms.join(', ')}`);
  }
  const text = typeof reason === 'string' ? reason.replace(/\s+/g, ' ').trim() : '';
  // `ghosts: removed-member` is meant as a form, and must not accept the default one.
  if (text !== '' && !forms.includes(text.toLowerCase())) return { property, form, reason: text };
  throw new UserError('an expected failure needs a reason', JSON.stringify(reason) ?? '', example(text || form));
}
