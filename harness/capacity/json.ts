/** The output of `capacity --json`. */
import type { Estimates } from './estimates.ts';
import { HEADLINE_METRICS, MEAN, PEAK, payloadOf } from './estimates.ts';
import type { SloAnswer } from './largest-cluster.ts';
import type { CapacityRequest } from './request.ts';
import { validationRows, verdictOn } from './validation.ts';

/** `answers` has the metrics of the whole cluster at the requested sizes and at the answer to the SLOs; `answersByScope` has their parts. */
export function capacityJson(request: CapacityRequest, estimates: Estimates, slo: SloAnswer | undefined) {
  const { capacity } = estimates;
  const sizes = [...new Set([...request.asked, ...(slo?.largest ? [slo.largest] : [])])];
  const all = estimates.all(sizes);
  const answers = all.flatMap((estimate) => {
    if ('declined' in estimate) return [];
    const { members, figure, scope } = estimate;
    const event = scope === '' && figure.startsWith('peak_') ? estimates.peakEvent(members, figure) : undefined;
    return [{ ...estimate, event, validation: verdictOn(request, estimates, estimate)?.status }];
  });
  const tested = [...HEADLINE_METRICS, PEAK.received, payloadOf(MEAN.sent), payloadOf(PEAK.sent)];
  return {
    ...request,
    ...capacity,
    sent: Object.fromEntries(capacity.sent),
    sentOnWire: Object.fromEntries(capacity.sentOnWire),
    answers: answers.filter(({ scope }) => scope === ''),
    answersByScope: answers.filter(({ scope }) => scope !== ''),
    declined: all.filter((estimate) => 'declined' in estimate),
    holdOut: tested.flatMap((figure) => {
      const holdOut = estimates.growth(figure)?.holdOut;
      return holdOut === undefined ? [] : [{ figure, ...holdOut }];
    }),
    validation: validationRows(request),
    slo,
  };
}
