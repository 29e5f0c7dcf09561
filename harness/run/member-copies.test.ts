import { expect, it } from 'vitest';
import type { Cluster } from '../../domain/model/cluster.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import { type DirectedRun, directedRun, MS, marks, operation, type RunSetup } from './fakes.testkit.ts';
import { lineProblem } from './store/history-validation.ts';

const target = { channel: 'c', targets: ['n1'] };
const twin = (atMs: number, untilMs: number): PlannedFault => ({
  id: `at-${atMs}`,
  type: 'twin',
  ...target,
  peers: ['n2'],
  atMs,
  untilMs,
});
const eventsOf = (run: DirectedRun) => run.linesOf('non-member').map(({ time, event }) => `${time / MS} ${event}`);

/** Operations are sent on time, and answered 50 ms later. */
function runWithDriver(plan: NonNullable<RunSetup['plan']>): DirectedRun {
  const schedule: Cluster['schedule'] = (member, operations) => {
    for (const { id, at, channel, f, value } of operations)
      run.cluster.at(at, () => {
        run.director.events.sent?.(id, at);
        run.cluster.invoke(member, id, channel, f, value);
      });
  };
  const run: DirectedRun = directedRun({ plan, cluster: { schedule }, delays: { invoke: 50 } });
  return run;
}

it('runs a twin in each window, also if they touch, and ends it at the heal', () => {
  const run = directedRun({ plan: { faults: [twin(200, 500), twin(500, 1000)] } });
  run.complete();
  expect(eventsOf(run)).toEqual(['200 start', '201 up', '501 stop', '501 start', '502 up', '1001 stop']);
  expect(run.timesOf('kill n1')).toEqual([]);
  expect(run.lines.flatMap((line) => lineProblem(line) ?? [])).toEqual([]);
});

it.each([
  ['n1-twin', ['ok n1', 'info n1-twin', 'ok n1']],
  ['n1', ['ok n1', 'info n1', 'ok n1-twin']],
])('clients use both copies, and the exit of %s ends only its own operations', (process, completions) => {
  const operations = [100, 800, 801].map((atMs, id) => operation(id, atMs, 'n1'));
  const run = runWithDriver({ faults: [twin(200, 1000)], operations });
  run.at(820, () => run.exit(process, 'exit code 1'));
  run.complete();
  expect(run.timesOf('invoke n1-twin')).toEqual([800]);
  expect(run.linesOf('invoke').map(({ member, copy }) => [member, copy])).toEqual([
    ['n1', undefined],
    ['n1', 'n1-twin'],
    ['n1', undefined],
  ]);
  const ended = run.lines.flatMap((line) =>
    line.type === 'ok' || line.type === 'info' ? `${line.type} ${line.copy ?? line.member}` : [],
  );
  expect(ended).toEqual(completions);
  expect(eventsOf(run).at(-1)).toBe(process === 'n1' ? '1001 stop' : '820 crash');
});

it("records a copy's broadcasts as its member's, and nothing of its view", () => {
  const run = directedRun({ plan: { faults: [twin(200, 1000)] } });
  run.observe(300, 'n1-twin', marks('n3', 'dead'));
  run.observe(300, 'n1-twin', { kind: 'broadcast', operation: 0, sequence: 1 });
  run.complete();
  expect(run.linesOf('observe')).toMatchObject([{ member: 'n1', kind: 'broadcast' }]);
});

it('waits after the heal while a view lists a copy under another name', () => {
  const run = directedRun({ plan: { faults: [twin(200, 1000)] } });
  run.observe(300, 'n2', marks('198.18.1.5', 'alive'));
  run.observe(4000, 'n2', marks('198.18.1.5', 'dead'));
  run.complete();
  expect(run.finalReads().map((ms) => Math.floor(ms / 1000))).toEqual([4]);
});

it('restores a saved directory once, and does not count the restart itself as an effect', () => {
  const faults: PlannedFault[] = [
    { id: 'old', type: 'stale', ...target, ageMs: 300, atMs: 400, untilMs: 500 },
    { id: 'kill', type: 'kill', targets: ['n1'], restart: 'with-state', atMs: 700, untilMs: 800 },
  ];
  const run = directedRun({ plan: { faults } });
  const calls: string[] = [];
  const { start, now } = run.cluster;
  run.cluster.saveDirectory = (member, fault) => calls.push(`${now() / MS} save ${member} ${fault}`);
  run.cluster.start = (member, life, boot, restore, options) => {
    if (restore) calls.push(`${now() / MS} restart ${member} ${options?.restores}`);
    start(member, life, boot, restore, options);
  };
  run.complete();
  expect(calls).toEqual(['100 save n1 old', '500 restart n1 old', '800 restart n1 undefined']);
  expect(run.linesOf('effects')[0]?.counts).toEqual({ kill: [1, 1] });
});
