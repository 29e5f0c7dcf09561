/** The library's `capacity`: `hearsay capacity` without terminal output. */

import { realpathSync } from 'node:fs';
import { groupInScope } from '../../domain/model/plans/groups.ts';
import { HEARSAY_VERSION } from '../../domain/model/version.ts';
import { MAX_COLUMNS } from '../../reports/summary/result.ts';
import { InterruptedError } from '../../util/errors.ts';
import { EXIT } from '../../util/exit-codes.ts';
import { loadProtocols } from '../app/load-custom-protocols.ts';
import { loadOf } from '../capacity/load.ts';
import { measureCapacity } from '../capacity/measure.ts';
import { checkConflicts } from '../capacity/options.ts';
import { CAPACITY_OPTIONS } from '../capacity/parse-options.ts';
import { storeCapacity } from '../capacity/results.ts';
import { scopedName } from '../capacity/rows.ts';
import { readCall } from './read-options.ts';
import type { CapacityOptions, CapacityResult } from './types.ts';

/** Rejects with a UserError. */
export async function readCapacityOptions(given: CapacityOptions) {
  const { protocol } = given;
  const { protocols, names } = await loadProtocols([protocol ?? []].flat().map(String), process.env);
  const options = readCall(CAPACITY_OPTIONS, { ...given, protocol: protocol && names });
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
