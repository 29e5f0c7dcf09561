import { expect, it } from 'vitest';
import { Scenario } from '../../workloads/checkers/common/scenario.testkit.ts';
import { claim } from './history.testkit.ts';
import { optOutsOf } from './opt-outs.ts';

it('records what a subject does not claim, and its deliberate shutdowns', () => {
  const claims = [claim('detection', { strength: 'none' }), claim('convergence')];
  const run = new Scenario(
    { channels: [{ name: 'db', role: 'membership', claims }] },
    { systemData: { isCompared: false } },
  );
  run
    .event(2000, 'n1', 'crash', { reason: 'unexpected: ended by its own cluster: in a minority' })
    .up('n1', 5000, 2)
    .event(3000, 'n2', 'crash');
  expect(optOutsOf(run.finish().replay()).exemptions).toMatchObject([
    { property: 'detection', cause: 'unclaimed' },
    { property: 'convergence', cause: 'unclaimed' },
    { property: 'no-crash', cause: 'shutdown', members: ['n1'], fromMs: 2000, untilMs: 5000 },
  ]);
});
