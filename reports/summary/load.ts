/** Describes the offered and the carried rate, and a backlog. */

import type { Measurements } from '../../domain/model/results/measurements.ts';
import type { Backlog } from '../../domain/model/verdict.ts';
import { INJECTOR_LIMIT_HINT } from '../../nemesis/contract/injector.ts';
import { formatDuration, formatNumber, listed, names } from '../../util/format.ts';
import type { Finding } from './model.ts';
import { readValue } from './values.ts';

/** A shorter send delay is the ordinary lateness of timers. */
const MIN_SEND_DELAY_MS = 10;

const STAGES = { send: 'the send delay', response: 'client latency', propagation: 'the time to reach all members' };
const LIMITS = {
  service: ["the service's", 'Lower --rate, or make the service faster.'],
  host: ["this machine's", 'Its processes waited for a CPU. Use a larger or idle machine, or lower --rate.'],
  hearsay: ["hearsay's", 'The service may carry more. Lower --rate, or use a machine with faster cores.'],
  injector: [
    "hearsay's",
    `Its packet queue could not keep up, and the service may carry more: ${INJECTOR_LIMIT_HINT}.`,
  ],
} as const;

export function ratesText(run: Measurements, hasFaults: boolean): string | undefined {
  const [offered, carried] = ['offered', 'carried'].map((name) => readValue(run, `${name}_per_second`));
  if (offered === undefined || carried === undefined) return undefined;
  const delay = readValue(run, 'send_delay_ms.p99');
  const late = delay !== undefined && delay.value >= MIN_SEND_DELAY_MS ? `; send delay p99 ${delay.text}` : '';
  return `operations: ${offered.text} offered, ${carried.text} carried${hasFaults ? ', faults included' : ''}${late}`;
}

/** `where` names the runs that had a backlog, if there are several. */
export function backlogFindings(backlog: Backlog | undefined, where = ''): Finding[] {
  if (backlog === undefined) return [];
  const { limit, stage, workload, members, faults, isCapped } = backlog;
  const [whose, advice] =
    limit === 'service' && backlog.fullUplinks
      ? [`the uplink of ${names(backlog.fullUplinks)}`, 'Raise --uplink, or send fewer or smaller copies.']
      : LIMITS[backlog.isInjector ? 'injector' : limit];
  const [offered, carried] = [backlog.offeredPerSecond, backlog.carriedPerSecond].map(formatNumber);
  const [first, last] = [backlog.firstMs, backlog.lastMs].map(formatDuration);
  const of = members === undefined ? '' : ` for operations sent to ${names(members)}`;
  const during = faults === undefined ? '' : `, during ${listed(faults)}`;
  const effect = isCapped
    ? 'It stayed there only because operations failed or were dropped.'
    : 'Latency percentiles therefore only reflect the length of the run.';
  const evidence = [
    `Workload ${workload}: ${offered}/s offered, ${carried}/s carried; ${STAGES[stage]} rose from ${first} to ${last}${of}${during}. ${effect}`,
    advice,
  ];
  const text = `The backlog grows${isCapped ? ' until operations fail' : ''}${where}, and the limit is ${whose}`;
  return [{ harm: 'recovery', status: 'allowed', text, evidence, effects: [], runs: [] }];
}
