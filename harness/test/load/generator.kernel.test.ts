/** The driver sends operations that it got in advance, while members crash and shut down. */
// @module-tag slow
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { type HistoryLine, MEMBER_DOWN } from '../../../domain/model/history.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { enterProject } from '../../app/subjects/project.testkit.ts';
import { TestController } from '../../clusters/common/controller.testkit.ts';
import { netnsSkipReason, TestMachine } from '../../clusters/netns/requirements.testkit.ts';

const skipReason = await netnsSkipReason('root');
const RELAY = ['--system', join(import.meta.dirname, 'adapter.mjs'), '--workload', 'broadcast'];

it.skipIf(skipReason !== undefined)(
  'records each planned operation once, and none that it did not send as sent',
  async () => {
    const run = join(enterProject({}), 'run');
    const machine = await TestMachine.create();
    onTestFinished(() => machine.end());
    const flags = [...RELAY, '--rate', '200/s', '--time', '10s', '--kill', 'one'];
    const controller = new TestController(run, flags, { prefix: machine.prefix, environment: machine.mark });
    await controller.end();
    const { operations }: Plan = JSON.parse(readFileSync(join(run, 'plan.json'), 'utf8'));
    const lines = controller
      .history()
      .trim()
      .split('\n')
      .map((line): HistoryLine => JSON.parse(line));
    const planned = new Map(operations.map(({ id, value }) => [id, value]));
    const invoked = lines.flatMap((line) => (line.type === 'invoke' && planned.has(line.op) ? line : []));
    const completed = lines.flatMap((line) =>
      'op' in line && line.type !== 'invoke' && planned.has(line.op) ? line : [],
    );
    for (const some of [invoked, completed])
      expect(some.map(({ op }) => op).sort(), controller.stderr).toEqual([...planned.keys()].sort());
    expect(invoked.filter(({ time, planned: at }) => time < at)).toEqual([]);

    const delivered = new Set<unknown>(
      lines.flatMap((line) => (line.type === 'observe' && line.kind === 'deliver' ? line.value : [])),
    );
    const valuesOf = (isChosen: (line: (typeof completed)[number]) => boolean) =>
      completed.filter(isChosen).map(({ op }) => planned.get(op));
    const unsent = valuesOf(({ error }) => error === MEMBER_DOWN);
    expect(unsent.length).toBeGreaterThan(0);
    expect(unsent.filter((value) => delivered.has(value))).toEqual([]);
    // A relay delivers to itself before it responds, so this shows that no report is lost in a crash.
    expect(valuesOf(({ type }) => type === 'ok').filter((value) => !delivered.has(value))).toEqual([]);
  },
);
