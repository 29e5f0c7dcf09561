/**
 * Reports the property `answered` (members respond to clients) as unknown if no operation of some kind got any
 * response, since other verdicts about those operations would be vacuous. Skipped if a protocol claims `answered`: then
 * node-responses.ts checks each member.
 */
import type { CheckContext, Checker } from '../../../domain/facts/checker.ts';
import { whyIncomplete } from '../common/claims.ts';

/** With fewer operations than this, faults alone could explain why all timed out. */
const MIN_OPERATIONS = 5;

export function createNoResponseChecker(context: CheckContext): Checker {
  const isClaimed = context.channels.some(({ claims }) => claims.some(({ property }) => property === 'answered'));
  return {
    end: () =>
      context.facts.operations.kinds
        .filter(() => !isClaimed && whyIncomplete(context) === undefined)
        .filter(({ invoked, ok, fail }) => invoked >= MIN_OPERATIONS && ok + fail === 0)
        .map(({ workload, f, invoked }) => ({
          name: 'answered',
          verdict: 'unknown',
          judged: invoked,
          violations: 0,
          reason: `none of the ${invoked} ${f} operations of workload ${workload} got a response`,
        })),
  };
}
