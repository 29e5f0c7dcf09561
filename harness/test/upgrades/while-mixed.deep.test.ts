/** SLOs and bandwidth while versions are mixed, for a custom protocol in the simulator. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import type { HistoryLine } from '../../../domain/model/history.ts';
import { type Edit, edit, gate, release, sourceOf } from './release.testkit.ts';

/** Version 2 sends a label until the peer confirms it, which version 1 never does. */
const PROTOCOL = `const [VERSION, LABEL] = [1, 'x'.repeat(1000)];
import base from './base.mjs';
export default {
  ...base,
  init: () => ({ ...base.init(), confirmed: new Set() }),
  handle(state, event, ctx) {
    if (event.type === 'start' || event.type === 'timer') {
      ctx.setTimer(100, 'round');
      for (const peer of ctx.peers.sample(2))
        ctx.send(peer, VERSION === 2 && !state.confirmed.has(peer) ? { beat: 1, label: LABEL } : { beat: 1 });
    }
    if (!event.message?.beat) return base.handle(state, event, ctx);
    if (VERSION === 2 && event.message.label) ctx.send(event.from, { beat: 1, hasLabel: true });
    if (event.message.hasLabel) state.confirmed.add(event.from);
  },
  decode: (raw) => (raw?.beat ? raw : base.decode(raw)),
};
`;
const RESENDS: Edit = ['p.mjs', '[1, ', '[2, '];
const HARMLESS: Edit = ['p.mjs', '{ beat: 1 }', '{ beat: 2 }'];
const BANDWIDTH = { bytes_per_member_second: '< 4 kB/s' };

function change(one: Edit, slo?: object): void {
  const files = { 'p.mjs': PROTOCOL, 'base.mjs': sourceOf('../../../examples/my-protocol.mjs') };
  const rolling = [
    'checkpoint',
    { upgrade: 2 },
    { sleep: '4s' },
    'checkpoint',
    { upgrade: 'all' },
    { sleep: '20s' },
    'checkpoint',
  ];
  const top: Edit = ['hearsay.yaml', '{"scenarios"', `{"slo":${JSON.stringify(slo)},"scenarios"`];
  release(files, { protocol: './p.mjs', cluster: 'sim', members: 3, upgradePaths: { rolling } }, slo ? [top] : []);
  edit([one]);
}

/** The bandwidth from the start of the first new process to the end of the last old one. */
function recount(dir: string): number {
  const lines: HistoryLine[] = readFileSync(`${dir}/history.jsonl`, 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  const events = lines.filter((line) => line.type === 'member');
  const from = events.find(({ version }) => version === 'new')?.time ?? Number.NaN;
  const lastOld = events.findLast(({ version }) => version === 'new')?.member;
  const until = events.find(({ member, event }) => member === lastOld && ['stop', 'crash'].includes(event))?.time ?? 0;
  const traffic = lines
    .filter((line) => line.type === 'traffic')
    .filter(({ since, time }) => since >= from && time <= until);
  const bytes = traffic.flatMap(({ sent }) => Object.values(sent)).reduce((sum, [, size]) => sum + size, 0);
  return bytes / traffic.reduce((sum, { since, time }) => sum + (time - since) / 1e9, 0);
}

it('fails an SLO of the file that is missed only while mixed, in spite of --allow-regression', async () => {
  change(RESENDS, BANDWIDTH);
  const { code, statuses, text, phases } = await gate('--allow-regression', '--out', 'runs/part');
  expect([code, statuses]).toEqual([3, 'failed, passed']);
  expect(text).toMatch(/hile mixed, bytes_per_member_second measured [\d.]+ kB\/s, must be < 4 kB\/s/);
  const { metrics } = JSON.parse(readFileSync('runs/part/upgrade/rolling/upgrade/run-1/verdict.json', 'utf8'));
  expect(metrics.bytes_per_member_second).toBeLessThan(4000);
  expect(metrics['during:mixed/bytes_per_member_second']).toBeCloseTo(
    recount('runs/part/upgrade/rolling/upgrade/run-1'),
    1,
  );
  expect(await gate('--allow-regression', '--combine', 'runs/part', '--out', 'runs/all')).toMatchObject({
    code,
    phases,
  });
});

it('fails twice the bandwidth without an SLO, unless regressions are allowed', async () => {
  change(RESENDS);
  const { code, phases } = await gate();
  const { upgrade = 0, control = 0 } = phases[0]?.bandwidth ?? {};
  expect([code, upgrade > 2 * control]).toEqual([3, true]);
  // Two of three members send ten labels a second to the third.
  expect(upgrade - control).toBeGreaterThan(20_000 / 3);
  const notes = [expect.stringMatching(/^accepted .*bandwidth/)];
  expect(await gate('--allow-regression')).toMatchObject({ code: 0, notes });
});

it('passes a harmless change, and names the SLOs that the control misses too or that it cannot check', async () => {
  const scoped = { 'my-protocol/bytes_per_member_second': '< 10 B/s', 'broadcast/delivery_ms.p50': '< 1s' };
  change(HARMLESS, { ...BANDWIDTH, ...scoped, 'detection_ms.p50': '< 1s', memory_bytes: '< 1 GB' });
  const { code, statuses, notes } = await gate();
  expect([code, statuses]).toEqual([0, 'passed, passed']);
  const expected = [/old build alone.*my-protocol/, /detection_ms.*not checked/, /memory_bytes.*not checked/];
  expect(notes).toEqual(expected.map((pattern) => expect.stringMatching(pattern)));
});

it('fails a release whose members flap only while mixed', async () => {
  const rolling = ['checkpoint', { upgrade: 1 }, { sleep: '8s' }, { upgrade: 'all' }, { sleep: '4s' }, 'checkpoint'];
  const slo = JSON.stringify({ false_deaths_per_member_hour: '< 1/h' });
  release(
    { 'p.mjs': sourceOf('../calibration/exact-detector.mjs') },
    { protocol: './p.mjs', cluster: 'sim', members: 3, upgradePaths: { rolling } },
    [['hearsay.yaml', '{"scenarios"', `{"slo":${slo},"scenarios"`]],
  );
  // The new version hears only every 35th heartbeat of the old one, which comes after its timeout.
  edit([
    ['p.mjs', '{ beat: true }', '{ beat: true, isNew: true }'],
    ['p.mjs', "event.type === 'message')", "event.type === 'message' && (event.message.isNew || hears(state, event)))"],
    [
      'p.mjs',
      'function mark(',
      'const hears = (state, { from }) => (state[from] = (state[from] ?? -1) + 1) % 35 === 0;\nfunction mark(',
    ],
  ]);
  const { code, statuses, text } = await gate();
  expect([code, statuses]).toEqual([3, 'failed, passed']);
  expect(text).toMatch(/hile mixed, false_deaths_per_member_hour measured/);
});
