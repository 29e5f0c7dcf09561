/** The bugs of test/mailbox/main.go. Each runs on the first plan of random calls that exposes it. */
import { expect } from 'vitest';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import type { SeededBug } from '../../../harness/test/seeded-bugs/seeded-bug.testkit.ts';
import { type FailingTrial, firstFailing, NO_BUG, runMailbox, violationsIn } from './mailbox.testkit.ts';

/** By seed, because several bugs share a plan. */
const controls = new Map<string, readonly PropertyResult[]>();

function mailboxBug(name: string, flaw: string, property: string, formAndCause: string): SeededBug {
  let trial: FailingTrial | undefined;
  return {
    flaw: `a library that ${flaw}`,
    violates: [property],
    run(isFlawed) {
      trial ??= firstFailing(name);
      const { plan, properties } = trial;
      if (!isFlawed) return controls.getOrInsertComputed(plan.seed, () => runMailbox(NO_BUG, plan));
      expect(violationsIn(properties)).toContain(`${property} ${formAndCause}`);
      return properties;
    },
  };
}

export const BUGS: readonly SeededBug[] = [
  mailboxBug('fails', 'fails calls on a healthy cluster', 'api-calls', 'fault-free Send'),
  mailboxBug('hangs', 'never returns from a call', 'api-calls', 'unresponsive Send'),
  mailboxBug('drops', 'drops messages', 'api-data', 'undelivered mail'),
  mailboxBug('misroutes', 'also delivers a message to its sender', 'api-data', 'misrouted mail'),
  mailboxBug('repeats', 'sends each message twice', 'api-data', 'duplicate mail'),
  mailboxBug('keeps the first', 'replicates only the first value', 'api-data', 'unreplicated Set'),
  mailboxBug('forgets', 'forgets a value', 'api-data', 'reverted Set'),
  mailboxBug('asserts', 'fails an assertion of its glue', 'assertions', 'assertion the value is set'),
];
