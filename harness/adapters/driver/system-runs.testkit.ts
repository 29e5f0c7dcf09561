/** Test support: runs real systems in an isolated network. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { HistoryLine } from '../../../domain/model/history.ts';
import type { RunVerdict, Verdict } from '../../../domain/model/verdict.ts';
import { readHistoryLines } from '../../cli/command-run.testkit.ts';
import { TestController } from '../../clusters/common/controller.testkit.ts';
import { TestMachine } from '../../clusters/netns/requirements.testkit.ts';

export interface SystemTestOutcome {
  readonly verdict: RunVerdict;
  readonly lines: readonly HistoryLine[];
  verdictOf(property: string): Verdict | undefined;
}

export class SystemTestRunner {
  /** A temporary directory for the test's files. */
  readonly root = mkdtempSync(join(tmpdir(), 'hearsay-product-'));
  readonly #machine: TestMachine;
  #runs = 0;

  private constructor(machine: TestMachine) {
    this.#machine = machine;
  }

  static async create(): Promise<SystemTestRunner> {
    return new SystemTestRunner(await TestMachine.create());
  }

  /** Runs `hearsay nemesis` with these flags, and asserts that it exits normally and leaves the machine unchanged. */
  async run(...flags: readonly string[]): Promise<SystemTestOutcome> {
    const machine = this.#machine;
    const before = await machine.state();
    const controller = new TestController(join(this.root, `run-${++this.#runs}`), flags, {
      prefix: machine.prefix,
      environment: machine.mark,
      survivors: () => machine.survivors(),
    });
    const { code } = await controller.end();
    expect([0, 1, 2], controller.stderr).toContain(code);
    expect(await machine.state()).toBe(before);
    const verdict = JSON.parse(readFileSync(join(controller.run, 'verdict.json'), 'utf8')) as RunVerdict;
    return {
      verdict,
      lines: readHistoryLines(controller.run),
      verdictOf: (name) => verdict.properties.find((property) => property.name === name)?.verdict,
    };
  }

  async end(): Promise<void> {
    await this.#machine.end();
    rmSync(this.root, { recursive: true, force: true });
  }
}
