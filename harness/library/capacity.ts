/** The library's `capacity`: `hearsay capacity` without terminal output. */

import { realpathSync } from 'node:fs';
import { MAX_COLUMNS } from '../../reports/summary/result.ts';
import { loadProtocols } from '../app/load-custom-protocols.ts';
import { loadOf } from '../capacity/load.ts';
import { measureCapacity } from '../capacity/measure.ts';
import { checkConflicts } from '../capacity/options.ts';
import { CAPACITY_PARSERS as PARSERS, SHARED_WITH_RUN } from '../capacity/parse-options.ts';
import { storeCapacity } from '../capacity/results.ts';
import { scopedName } from '../capacity/rows.ts';
import { InterruptedError } from '../model/errors.ts';
import { groupInScope } from '../model/plans/groups.ts';
import { EXIT } from '../model/verdict.ts';
import { HEARSAY_VERSION } from '../model/version.ts';
import { checkNames, readBoolean, readOptions } from './read-options.ts';
import type { CapacityOptions, CapacityResult } from './types.ts';

const OWN_NAMES = [
  'members',
  'fit',
  'loss',
  'runs',
  'cluster',
  'exact',
  'rate',
  'messageSize',
  'preload',
  'find',
  'timeLimit',
] as const;
const NAMES = [...SHARED_WITH_RUN, ...OWN_NAMES, 'slo', 'out'] satisfies (keyof CapacityOptions)[];

const parsed = <T>(value: unknown, parse: (text: string) => T): T | undefined =>
  value === undefined ? undefined : parse([value].flat().join(', '));

/** Rejects with a UserError. */
export async function readCapacityOptions(given: CapacityOptions) {
  checkNames(given, 'capacity', NAMES);
  const { members, fit, loss, runs, cluster, exact, rate, messageSize, preload, find, timeLimit, protocol, ...shared } =
    given;
  const { protocols, names } = await loadProtocols([protocol ?? []].flat().map(String), process.env);
  const options = {
    ...readOptions({ ...shared, protocol: protocol && names }),
    members: parsed(members, PARSERS.members),
    fit: parsed(fit, PARSERS.fit),
    rate: parsed(rate, PARSERS.rate),
    messageSize: parsed(messageSize, PARSERS.messageSize),
    preload: parsed(preload, PARSERS.preload),
    find: parsed(find, PARSERS.find),
    timeLimit: parsed(timeLimit, PARSERS.timeLimit),
    loss: parsed(loss, PARSERS.loss),
    runs: parsed(runs, PARSERS.runs),
    cluster: parsed(cluster, PARSERS.cluster),
    exact: readBoolean('exact', exact),
  };
  checkConflicts(options);
  return { options, protocols };
}

export async function executeCapacity(given: CapacityOptions, signal: AbortSignal): Promise<CapacityResult> {
  const { options, protocols } = await readCapacityOptions(given);
  const results = await measureCapacity(options, { protocols, signal, log: () => undefined });
  if (results === undefined) throw new InterruptedError();
  const { exitCode, directory, text, json } = await storeCapacity(results);
  const { answers, answersByScope, declined, slo, rateSearch } = json();
  const isShown = ({ scope }: { readonly scope: string }): boolean => scope === '' || groupInScope(scope) !== undefined;
  return {
    hearsay: HEARSAY_VERSION,
    passed: exitCode === EXIT.ok,
    exitCode,
    report: text({ paint: (_style, plain) => plain, columns: MAX_COLUMNS }),
    // `runs/latest` would point elsewhere after the next call.
    folder: options.out ?? realpathSync(directory),
    estimates: [...answers, ...answersByScope.filter(isShown)].map(
      ({ members, scope, figure, value, between, basis, isCensored, validation, ...load }) => ({
        members,
        ...loadOf(load),
        metric: scopedName(scope, figure),
        value: isCensored ? Number.POSITIVE_INFINITY : value,
        interval: between,
        basis,
        validation,
        ...(load.perOperation !== undefined && { idle: load.idle, perOperation: load.perOperation }),
      }),
    ),
    declined: declined.filter(isShown).map(({ members, scope, figure, declined: reason, ...load }) => ({
      members,
      ...loadOf(load),
      metric: scopedName(scope, figure),
      reason,
    })),
    catchUp: results.catchUp,
    largestCluster: slo?.largest,
    highestRatePerSecond: rateSearch?.highestRatePerSecond,
    rateLimitedBy: rateSearch?.limit.by,
  };
}
