/** Bracha's broadcast orders nothing, so it keeps a total order only while broadcasts do not overlap. */
import { claim } from '../../../domain/facts/history.testkit.ts';
import { planOf, runOnSim } from '../../../harness/test/e2e/scenario.testkit.ts';
import type { SeededBug } from '../../../harness/test/seeded-bugs/seeded-bug.testkit.ts';
import { bracha } from '../../../impl/bracha/bracha.ts';
import type { AnyProtocol, Observation } from '../../../impl/protocol.ts';

function run(isFlawed: boolean) {
  const held: Observation[] = [];
  const ordered: AnyProtocol = {
    ...bracha,
    claims: [...bracha.claims, claim('total-order')],
    handle(state, event, ctx) {
      const emit: typeof ctx.emit = (line) => {
        if (line.kind !== 'deliver' || held.length === 2) ctx.emit(line);
        else if (held.unshift(line) === 2) for (const each of held) ctx.emit(each);
      };
      bracha.handle(state, event, isFlawed && ctx.self === 'n3' ? { ...ctx, emit } : ctx);
    },
  };
  const plan = planOf('order', {}, { protocols: ['bracha'], nodes: 4, timeMs: 8000 });
  const operations = plan.operations.map((operation, i) => ({ ...operation, atMs: 200 * (i + 1) }));
  return runOnSim({ ...plan, operations }, { swap: { bracha: ordered }, useSwappedClaims: true }).properties;
}

export const BUGS: readonly SeededBug[] = [
  { flaw: 'a member that swaps two deliveries', violates: ['total-order'], run },
];
