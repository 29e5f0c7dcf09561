import { expect, it } from 'vitest';
import type { TestOptions } from '../../../domain/facts/history.testkit.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import type { PlannedWorkload } from '../../../domain/model/plan.ts';
import type { Data } from '../../../impl/protocol.ts';
import type { Findings } from '../common/claims.ts';
import { loss, Scenario } from '../common/scenario.testkit.ts';
import type { ClientOperation } from './client-operation.ts';
import { withUnseenMessages } from './unseen-messages.ts';

function operation(f: string, request: Data, type: 'ok' | 'info' = 'ok', response: Data = null): ClientOperation {
  const line = { process: 0, op: 0, member: 'n2', f };
  return {
    invoked: { ...line, type: 'invoke', time: 1e9, workload: 'kafka', channel: 'p', value: request, planned: 1e9 },
    ended: { ...line, type, time: 2e9, value: response },
  };
}
const send = (key: string, msg: number, type?: 'info') => operation('send', { key, msg }, type);
const poll = (key: string, msg: number, type?: 'info') =>
  operation('poll', [key], type, { msgs: { [key]: [[0, msg]] } });

const UNSEEN = send('a', 8);
const FINDINGS: Findings = { checked: 3, violations: 0, validReason: 'valid', invalidReason: 'invalid' };
const WORKLOAD = { name: 'kafka', channel: 'p', ratePerSecond: 1 };

interface Setup extends Partial<TestOptions> {
  readonly findings?: Findings;
  readonly operations?: readonly ClientOperation[];
  readonly workloads?: readonly PlannedWorkload[];
  readonly finalAtMs?: number;
  readonly stallMs?: readonly [from: number, until: number, lost?: number];
}

/** The heal is at 10 s, and the bound is 2 s. By default, one of two acknowledged messages is never polled. */
function check({
  findings = FINDINGS,
  operations = [send('a', 7), UNSEEN, send('a', 9, 'info'), poll('a', 7), poll('b', 8), poll('a', 8, 'info')],
  workloads = [WORKLOAD, { ...WORKLOAD, hasFinalRead: true }],
  finalAtMs = 12_000,
  stallMs,
  ...options
}: Setup = {}): Findings {
  const channels = [{ name: 'p', role: 'node', bounds: { convergenceMs: 2000 } }];
  const run = new Scenario({ channels, ...options }, { workloads });
  if (stallMs !== undefined) run.stall(...stallMs);
  const context = run.finish(finalAtMs).replay();
  return withUnseenMessages(findings, context, context.channels[0] as CheckedChannel, operations);
}

it('flags an acknowledged message that no successful poll of its log returned', () => {
  const witness = {
    summary: 'No poll returned message 8 of log a, which n2 acknowledged at 2.000 s.',
    lines: [UNSEEN.invoked, UNSEEN.ended],
  };
  expect(check()).toEqual({
    ...FINDINGS,
    violations: 1,
    isLate: true,
    invalidReason: 'no poll returned 1 of 2 acknowledged messages by 2 s after the heal',
    witness,
    forms: [{ form: 'unseen', count: 1, witness }],
    located: [],
  });
});

it.each<readonly [string, Setup]>([
  ['every message was polled', { operations: [send('a', 7), poll('a', 7)] }],
  ['they already lack evidence', { findings: { ...FINDINGS, missing: 'the run was interrupted' } }],
  ['a member stays down', { conditions: { stayDown: ['n3'] } }],
  ['only some members heal', { core: ['n1', 'n2'] }],
  ['there is no final read', { workloads: [WORKLOAD] }],
])('leaves the findings as they are if %s', (_, setup) => {
  expect(check(setup)).toBe(setup.findings ?? FINDINGS);
});

it('lacks evidence if the run ended before the bound', () => {
  expect(check({ findings: { ...FINDINGS, inapplicable: 'no poll' }, finalAtMs: 11_999 })).toEqual({
    ...FINDINGS,
    missing: 'no poll returned 1 of 2 acknowledged messages, but the run ended before the bound (2 s after the heal)',
  });
});

it('starts the bound at the end of a fault that outlasts the heal, without the scheduling delay', () => {
  const violationsAt = (finalAtMs: number) =>
    check({ faults: [loss(1000, 11_000)], conditions: { schedulingMs: 50 }, finalAtMs }).violations;
  expect([violationsAt(12_999), violationsAt(13_000)]).toEqual([0, 1]);
});

it('only adds its form to other violations, and not before the bound', () => {
  const forms = [{ form: 'duplicate', count: 2, witness: { summary: 'twice', lines: [] } }];
  const findings = { ...FINDINGS, violations: 2, forms };
  expect(check({ findings })).toMatchObject({ ...findings, forms: [...forms, { form: 'unseen', count: 1 }] });
  expect(check({ findings, finalAtMs: 11_999 })).toMatchObject(findings);
});

it.each<[fromMs: number, untilMs: number, lostMs: number, isExplained: boolean]>([
  [11_000, 12_000, 1000, true],
  [11_000, 12_000, 100, false],
  [5000, 6000, 1000, false],
])('a stall from %i to %i ms of %i ms explains a miss by 1 s: %s', (fromMs, untilMs, lostMs, isExplained) => {
  const { forms } = check({ finalAtMs: 13_000, stallMs: [fromMs, untilMs, lostMs] });
  expect(forms?.map(({ witness }) => witness.stall !== undefined)).toEqual([isExplained]);
});
