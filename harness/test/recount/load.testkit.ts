/** Recounts the offered and the carried rate. The reference protocols have no queue, and so no backlog. */
import { broadcastsOf, readBacksOf, writesOf } from './dissemination.testkit.ts';
import { type Run, SECOND } from './run.testkit.ts';
import { sum, type Tally, unique } from './tally.testkit.ts';

export function recountLoad(run: Run, tally: Tally): void {
  const samples = [...broadcastsOf(run), ...writesOf(run), ...readBacksOf(run).map(([earliest]) => earliest)].filter(
    ({ arrivals, end }) => arrivals.length > 0 && end.type === 'ok',
  );
  const rates = unique(run.operations.map(({ workload }) => workload)).flatMap((workload) => {
    const own = run.operations.filter((operation) => operation.workload === workload);
    const times = own.map(({ planned }) => planned);
    if (unique(times).length < 2) return [];
    const completed = unique(own.map(({ f }) => f)).map((name) => {
      const responded = own.filter(({ f, end }) => f === name && end.type === 'ok');
      const timed = samples.filter((sample) => sample.workload === workload && sample.f === name);
      const spread = timed.filter(({ arrivals }) => arrivals.every(({ time }) => time < Infinity));
      return responded.length * (timed.length === 0 ? 1 : spread.length / timed.length);
    });
    const offered = ((own.length - 1) * SECOND) / (Math.max(...times) - Math.min(...times));
    return { scope: `${workload}/`, offered, carried: (offered * sum(completed)) / own.length };
  });
  const total = {
    scope: '',
    offered: sum(rates.map((one) => one.offered)),
    carried: sum(rates.map((one) => one.carried)),
  };
  for (const { scope, offered, carried } of rates.length === 0 ? [] : [total, ...rates]) {
    tally.set(`${scope}offered_per_second`, offered);
    tally.set(`${scope}carried_per_second`, carried);
    tally.set(`${scope}carried_share`, carried / offered);
  }
}
