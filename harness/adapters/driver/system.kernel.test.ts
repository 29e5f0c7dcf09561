/**
 * Runs real Serf agents through the CLI: they form a cluster, are partitioned, heal, are checked, and leave nothing
 * behind.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, type TestContext } from 'vitest';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { createProject } from '../../app/subjects/project.testkit.ts';
import { readHistoryLines } from '../../cli/command-run.testkit.ts';
import { until } from '../../clusters/common/context.testkit.ts';
import { TestController } from '../../clusters/common/controller.testkit.ts';
import { netnsSkipReason, TestMachine } from '../../clusters/netns/requirements.testkit.ts';
import { hasProgram } from '../../clusters/requirements.ts';

const hasSerf = hasProgram(process.env, 'serf');
if (!hasSerf) console.error('SKIPPED: real Serf agents: apt-get install serf');
const skipReason = (await netnsSkipReason('root')) && (await netnsSkipReason('rootless'));

/** With the quick profile, a new member may not be known to all until a push-pull, which runs every 15 s. */
const TIMEOUT_MS = 240_000;

describe
  .skipIf(!hasSerf || skipReason !== undefined)
  .concurrent('six real Serf agents', { timeout: TIMEOUT_MS }, () => {
    async function start(context: TestContext) {
      const machine = await TestMachine.create();
      context.onTestFinished(() => machine.end());
      const before = await machine.state();
      // Long enough for the two sides to mark each other dead.
      const flags = ['--system', 'serf', '--profile', 'quick', '--time', '25s', '--partition', '--loss', '0.1'];
      const controller = new TestController(join(createProject(context), 'run'), flags, {
        prefix: machine.prefix,
        environment: machine.mark,
        survivors: () => machine.survivors(),
      });
      return { controller, machine, before };
    }

    it('mark each other dead in a partition, converge after the heal, and leave nothing behind', async (context) => {
      const { controller, machine, before } = await start(context);
      const { code } = await controller.end();
      const verdict = JSON.parse(readFileSync(join(controller.run, 'verdict.json'), 'utf8')) as RunVerdict;
      expect([0, 2], controller.stderr).toContain(code);
      expect(controller.stderr).toContain(': profile is local (default lan)');
      const verdictOf = (name: string) => verdict.properties.find((property) => property.name === name)?.verdict;
      expect(verdictOf('fault-effect')).toBe('valid');
      expect(verdictOf('convergence')).toBe('valid');
      const senders = readHistoryLines(controller.run).flatMap((line) =>
        line.type === 'traffic' && line.sent['serf.udp'] !== undefined ? [line.member] : [],
      );
      expect(new Set(senders).size).toBe(6);
      const statuses = readHistoryLines(controller.run).flatMap((line) =>
        line.type === 'observe' && line.kind === 'status' ? [line.status] : [],
      );
      expect(new Set(statuses)).toEqual(new Set(['alive', 'dead']));
      expect(await machine.state()).toBe(before);
    });

    it('leave nothing behind when the controller is killed', async (context) => {
      const { controller, machine, before } = await start(context);
      await until(() => controller.history().includes('"start"'), 'a fault is active', TIMEOUT_MS / 2);
      controller.process.kill('SIGKILL');
      expect((await controller.end()).signal).toBe('SIGKILL');
      expect(await machine.state()).toBe(before);
    });
  });
