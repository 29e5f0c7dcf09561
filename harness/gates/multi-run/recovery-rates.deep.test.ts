import { expect, test } from 'vitest';
import { recoveryExperiments } from './recovery-rates.testkit.ts';

// `tool recovery-rates` measures the rates. This catches a rule that has stopped working.
test.each(recoveryExperiments('test').filter(({ title }) => !/τ 0(,|$)|12 repetitions/.test(title)))(
  '$title',
  ({ isHarmless, run }) => {
    const gates = Array.from({ length: isHarmless ? 4 : 10 }, run);
    expect(gates.filter(({ code }) => (code === 0) !== isHarmless).length).toBeLessThanOrEqual(1);
  },
);
