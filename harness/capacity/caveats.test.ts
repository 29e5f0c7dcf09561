/** The remarks on an answer, for services whose costs are formulas. */
import { expect, test } from 'vitest';
import { studyOf } from './capacity.testkit.ts';
import { MEAN } from './estimates.ts';
import { measure, mesh, relay, type Service } from './formula-service.testkit.ts';
import { HOST_LIMIT } from './load-limit.ts';
import { requestOf } from './options.ts';
import { summarizeCapacity } from './summary.ts';

const bounded = mesh(() => 12);

async function remarksOn(service: Service, question: { fit?: number[]; budgetMs?: number } = {}): Promise<string> {
  const { estimates } = await measure(service, { members: [90], ...question });
  const { caveats, conclusions } = summarizeCapacity(studyOf(requestOf({ members: [90] }, 's'), estimates));
  return [...conclusions, ...caveats.map(({ text }) => text)].join('\n');
}

test('names a full mesh only if the answer is extrapolated from one', async () => {
  expect(await remarksOn(bounded, { fit: [6, 9, 12] })).toContain('12 members were still a full mesh');
  expect(await remarksOn(bounded, { fit: [6, 12, 24] })).not.toContain('full mesh');
  expect(await remarksOn({ sent: relay })).not.toMatch(/full mesh|Extrapolated|did not run/);
});

test('says what ran, and along which axis the answer is extrapolated', async () => {
  expect(await remarksOn({ ...bounded, cores: (_, rate) => 0.001 + rate / 4000 })).toMatch(
    /^ran 6.* members at 200\/s; .*90 members at 22\/s. Extrapolated from 22\/s to 200\/s,/m,
  );
  expect(await remarksOn(bounded, { fit: [6, 12, 24] })).toMatch(
    /^ran 6, 12 and 24 members at 200\/s. Extrapolated from 24 to 90 members$/m,
  );
});

test('says that there was no time for a crash', async () => {
  expect(await remarksOn({ ...bounded, startMs: 100 }, { budgetMs: 210_000 })).toContain('no time for a crash');
  expect(await remarksOn(bounded)).not.toContain('no time for a crash');
});

test('says what the host would need, of which the members get 60 %', async () => {
  // These runs have no noise, which the forecast would take for growth.
  const alter = () => ({ metrics: { cpu_cores: 0.09 } });
  expect(await remarksOn({ ...bounded, alter })).toContain('has 2 cores. It would take about 14 cores');
  expect(await remarksOn({ ...bounded, memoryBytes: 800e6 })).toMatch(/has 16 GB free. It would take .* 120 GB/);
});

test('takes no value or remark from a run that the host did not carry, and says what to do', async () => {
  const metrics = { [MEAN.sent]: 1, busiest_wire_bytes_per_second: 9 };
  const alter: Service['alter'] = ({ members }) => (members === 12 ? { limit: HOST_LIMIT, metrics } : {});
  const remarks = await remarksOn({ ...bounded, alter }, { fit: [6, 9, 12] });
  expect(remarks).toMatch(/declined: with 12 members.*could not keep up/);
  expect(remarks).toContain('a new --out on an idle or larger machine');
  expect(remarks).not.toContain('uneven');
});
