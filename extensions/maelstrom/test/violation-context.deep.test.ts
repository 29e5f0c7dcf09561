// @module-tag slow
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import type { HistoryLine } from '../../../domain/model/history.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { violationDiagram } from '../../../harness/app/explain/violation-context.ts';
import { callCli } from '../../../harness/cli/call-cli.testkit.ts';
import { maskMeasurements } from '../../../harness/cli/wording.testkit.ts';
import { spaceTimeSection } from '../../../reports/space-time/diagram.ts';
import { exampleNode } from './nodes.testkit.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-moment-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

const diagramIn = (dir: string): string =>
  /<section id="space-time">.*?<\/section>/s.exec(readFileSync(join(dir, 'report.html'), 'utf8'))?.[0] ?? '';

describe('the space-time diagram in the report of a failing run', () => {
  it('shows, for protocols, the messages between the members in the witness', async () => {
    const out = join(root, 'swim');
    const flags = ['--pause', '30%', '--loss', '20%', '--seed', 'd613faed', '--out', out];
    const { code } = await callCli('nemesis', '--protocol', 'textbook/swim', '--cluster', 'sim', ...flags);
    expect(code).toBe(1);
    const diagram = diagramIn(out);
    expect(/aria-label="([^"]*\d[^"]*)"/.exec(diagram)?.[1]).toMatchInlineSnapshot(
      `"Space-time diagram of 2 members and 6 messages; refutation, violation at 28.2 s"`,
    );
    // A lost ack caused a running member to be suspected.
    expect(diagram).toMatch(/lost → n4: ack.*n3 suspect/s);
    // Only the note about a repetition in the simulator is a paragraph without a class.
    expect(diagram).not.toContain('<p>');
  });

  it('shows, for a lost write, only the messages that the writer sent after it', async () => {
    const out = join(root, 'push');
    await callCli(
      'nemesis',
      '--protocol',
      'textbook/push',
      '--cluster',
      'sim',
      '--loss',
      '20%',
      '--seed',
      'ta4',
      '--out',
      out,
    );
    const [before = '', after = ''] = diagramIn(out).split('write k0 = n6#123');
    expect(before).not.toContain('state →');
    expect(after).toContain('lost → n1: state');
    expect(maskMeasurements(/<p class="cause">(.*?)<\/p>/.exec(before)?.[1])).toMatchInlineSnapshot(
      `"No other member ever applied the write from n6. This is one of 2 lost writes; others may have another cause."`,
    );
  });

  it('is drawn for Maelstrom programs, and is unchanged when the report is regenerated', async () => {
    const out = join(root, 'node');
    const node = ['--program', exampleNode('broadcast-once.mjs'), '--set', 'node.patienceMs=1000'];
    const { code } = await callCli('nemesis', ...node, '--loss', '0.4', '--time', '3s', '--out', out);
    // On an overloaded host the verdict is unknown (exit code 2), but the diagram is still drawn.
    expect([1, 2]).toContain(code);
    const diagram = diagramIn(out);
    expect(diagram).toContain('lost → ');
    expect(diagram).toMatch(/<p class="cause">.* sent the value \d+ to n\d.* .* lost, with no further attempt/);
    await callCli('check', '--write', out);
    expect(diagramIn(out)).toBe(diagram);
  });

  it('shows, for real systems, view changes, the takeover and the lost write, without messages', () => {
    const SECOND = 1e9;
    const partition = { from: ['n1'], to: ['n2', 'n3', 'n4', 'n5'] };
    const plan = {
      seed: 's',
      members: ['n1', 'n2', 'n3', 'n4', 'n5'].map((name) => ({ name, startAtMs: 0 })),
      channels: [{ name: 'redis', protocol: 'redis', settings: {} }],
      faults: [{ id: 'cut', type: 'partition', shape: 'one', cuts: [partition], atMs: 3000, untilMs: 9000 }],
      operations: [],
      closing: { healAtMs: 10_000, pollEveryMs: 250, deadlineMs: 9000 },
      network: { latencyMs: 0, jitterMs: 0 },
    } as unknown as Plan;
    const observed = (time: number, member: string, facts: object) =>
      ({ type: 'observe', time: time * SECOND, member, life: 1, channel: 'redis', ...facts }) as unknown as HistoryLine;
    const owner = (time: number, member: string, owner: string) =>
      observed(time, member, { kind: 'owner', part: 'slots 0-99', owner });
    const status = (time: number, member: string, subject: string, status: string) =>
      observed(time, member, { kind: 'status', subject, subjectLife: 1, status, incarnation: 0 });
    const fault = { type: 'fault', fault: 'cut', kind: 'partition' } as const;
    const lines: HistoryLine[] = [
      { ...fault, time: 3 * SECOND, event: 'start' },
      { ...fault, time: 9 * SECOND, event: 'end' },
      owner(0.1, 'n4', 'n1'),
      status(0.1, 'n4', 'n1', 'alive'),
      status(0.1, 'n5', 'n1', 'alive'),
      status(6, 'n4', 'n1', 'dead'),
      status(6.1, 'n5', 'n1', 'dead'),
      owner(7, 'n4', 'n4'),
      { type: 'end', time: 20 * SECOND, outcome: 'completed' } as const,
    ];
    const write = { process: 0, op: 0, member: 'n1', f: 'write' };
    const witness = [
      { type: 'invoke', time: 4 * SECOND, ...write, value: { key: 'k1', value: 'v1' } },
      { type: 'ok', time: 4.1 * SECOND, ...write },
      { type: 'view', time: 19 * SECOND, member: 'n2', key: 'k1', value: null },
    ];
    const lost = {
      name: 'lost-writes',
      channel: 'redis',
      verdict: 'invalid',
      reason: '',
      judged: 1,
      violations: 1,
    } as const;
    const properties = [{ ...lost, witness: { summary: '', lines: witness } }];
    const moment = violationDiagram(plan, { properties }, { messages: [] }, lines);
    // n4 is shown because it took over; n5 only agrees and is omitted.
    expect(moment?.members).toEqual(['n1', 'n2', 'n4']);
    const unreached = [{ ...lost, witness: { summary: 'it never reached n3.', lines: witness.slice(0, 2) } }];
    expect(violationDiagram(plan, { properties: unreached }, { messages: [] }, lines)?.members).toContain('n3');
    expect(moment?.cause).toMatchInlineSnapshot(
      `"n1 acknowledged the write at 4.1 s, while it was partitioned from n2–n5 (partition cut, 3.0 to 9.0 s); n4 took over slots 0-99 at 7.0 s."`,
    );
    const diagram = moment === undefined ? '' : spaceTimeSection(moment).text;
    const labels = ['partition cut starts', 'write k1 = v1', 'write: ok', 'n1 dead', 'takes slots 0-99', 'k1: nothing'];
    const positions = labels.map((text) => diagram.indexOf(`>${text}</text>`));
    expect(positions).not.toContain(-1);
    // The diagram fits a 400 px screen.
    expect(Number(/viewBox="0 0 (\d+)/.exec(diagram)?.[1])).toBeLessThanOrEqual(372);
  });

  it('is absent if no property is violated', async () => {
    const out = join(root, 'good');
    expect(
      (await callCli('nemesis', '--cluster', 'sim', '--protocol', 'swim', '--time', '3s', '--out', out)).code,
    ).toBe(0);
    expect(diagramIn(out)).toBe('');
  });
});
