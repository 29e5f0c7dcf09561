import { expect, it } from 'vitest';
import { MemberLogs } from '../../../domain/facts/logs/member-logs.ts';
import { templateOf } from '../../../domain/facts/logs/templates.ts';
import type { HistoryLine } from '../../../domain/model/history.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { firstVersionOf, versionSetBy } from '../../../domain/model/plans/upgrade.ts';
import { emptyCoverage } from '../coverage.ts';
import { withMixedVersions, withOneBuild } from './mixed-versions.ts';
import { RunFailures } from './run-failures.ts';
import { RunMeasures } from './run-measures.ts';

const INVALID = { verdict: 'invalid', reason: '', judged: 1, violations: 1 } as const;

it('tells panics apart by their function, and not by member, index, closure or line', () => {
  const logs = new MemberLogs();
  const failures = new RunFailures(logs);
  for (const [index, frame] of ['(*List).probe.func1', '(*List).probe.func2', 'decode'].entries()) {
    const member = `n${index}`;
    logs.write(member, 'panic: ');
    logs.write(member, `index out of range [${index}]\n\ngoroutine 7 [running]:\nencoding/binary.Read(...)\n`);
    logs.write(member, `example.org/a/list.${frame}(0x${index}, {0x1, 0x2})\n\t/list.go:${index}\nmain.main()\n`);
    failures.line({ type: 'member', event: 'crash', member, life: 1, time: 0, reason: 'unexpected: exit code 2' });
  }
  const assertions = { ...INVALID, name: 'assertions' as const, details: { causes: ['a', 'b'] } };
  expect([...failures.end([assertions, { ...INVALID, name: 'no-crash' }]).keys()]).toEqual([
    'no-crash: panic: index out of range [#] in list.(*List).probe',
    'no-crash: panic: index out of range [#] in list.decode',
    'assertions: a',
    'assertions: b',
  ]);
});

it('counts a deadlock as such and by its whole cycle, and cuts other texts between words', () => {
  const failures = new RunFailures(new MemberLogs());
  const cycle = Array(4).fill('serf.(*Serf).Stats waits for a lock that serf.(*Serf).Leave took').join(', and ');
  failures.line({
    type: 'member',
    event: 'crash',
    member: 'n1',
    life: 1,
    time: 0,
    reason: `unexpected: deadlock: ${cycle}`,
  });
  expect([...failures.end([{ ...INVALID, name: 'no-crash' }]).keys()]).toEqual([
    'no-crash: deadlock',
    `no-crash: deadlock: ${cycle}`,
  ]);
  expect(templateOf(cycle)).toMatch(/Stats \.\.\.$/);
});

it('attributes a panic that a deferred function repeats to where it began', () => {
  const logs = new MemberLogs();
  const frames = [
    'main.checked.func1.1()',
    'panic({0x1, 0x2})',
    'example.org/list.decode(0x1)',
    'main.checked.func1()',
  ];
  const other = ['', 'goroutine 8 [running]:', 'panic({0x1})', 'example.org/list.other()'];
  logs.write('n1', `${['panic: bad [recovered]', '', 'goroutine 7 [running]:', ...frames, ...other].join('\n')}\n`);
  expect(logs.takePanic('n1')).toBe('panic: bad [recovered] in list.decode');
});

it('counts traffic and warnings until the heal, and calls and leaves throughout', () => {
  const logs = new MemberLogs();
  const measures = new RunMeasures(logs);
  const add = (line: object, ms = 0) => measures.line({ member: 'n1', time: ms * 1e6, ...line } as HistoryLine);
  for (const [index, next] of [{ type: 'fault' }, { type: 'phase', phase: 'heal' }, { type: 'end' }].entries()) {
    logs.write('n1', `12:00:0${index} [ERR] no ack from n${index}\n`);
    add({ type: 'traffic', sent: { ping: [1, 50] } });
    add(next);
  }
  add({ type: 'observe', kind: 'call', call: 1, action: 'join' });
  add({ type: 'observe', kind: 'return', call: 1, outcome: 'error', error: 'no route' });
  for (const payload of ['a', 'b']) add({ type: 'observe', kind: 'send', topic: 'events', payloads: [payload] });
  add({ type: 'observe', kind: 'receive', member: 'n2', topic: 'events', payload: 'a' }, 70);
  add({ type: 'member', event: 'terminate' }, 100);
  add({ type: 'observe', kind: 'status', subject: 'n1', status: 'left' }, 300);
  add({ type: 'member', event: 'stop' }, 500);
  const measured = measures.end({ properties: [], metrics: { forming_ms: 9 }, coverage: emptyCoverage() });
  expect(Object.fromEntries([...measured].map(([title, { value }]) => [title, value]))).toMatchObject({
    bootstrap: 9,
    'bytes of ping': 100,
    'errors logged before any fault': 1,
    "errors like 'no ack from #'": 2,
    'failed or rejected calls of join': 1,
    'sends of events that reached nobody': 1,
    'first arrival of events': 70,
    'leave propagation': 200,
    shutdown: 400,
  });
  expect(measured.get('failed or rejected calls of join')?.error).toBe('no route');
});

it('mixes versions from the start, or by an upgrade and a rollback', () => {
  const faults = [1, 2].map((step) => ({ id: `rollout-${step}`, origin: 'rollout', type: 'restart', targets: ['n1'] }));
  const base = { members: [{ name: 'n1' }, { name: 'n2' }], channels: [{ protocol: 'p' }], faults };
  const shapes = Array.from({ length: 200 }, (_, trial) => {
    const plan = withMixedVersions({ ...base, seed: `s${trial}` } as unknown as Plan, trial, ['p']);
    if (plan !== undefined) expect(withOneBuild(plan)).toEqual({ ...base, seed: plan.seed });
    return plan && [firstVersionOf(plan, 'n1'), firstVersionOf(plan, 'n2'), ...plan.faults.map(versionSetBy)].join();
  });
  expect(new Set(shapes)).toEqual(new Set([undefined, 'old,new,,', 'new,old,,', 'old,old,new,old']));
});
