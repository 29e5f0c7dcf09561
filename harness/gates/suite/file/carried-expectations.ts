/** Which expected failures of scenarios also apply to the plans that `explore` and `capacity` generate. */
import { isDeepStrictEqual } from 'node:util';
import { readFaults } from '../../../library/read-options.ts';
import type { ScopedExpectation } from '../../../model/expectation.ts';
import type { Scenario } from '../suite.ts';
import type { Options } from './options.ts';

/** A failure under other values of these may be due to them. The faults of a saved plan are not among the options. */
const SAME_OPTIONS = [
  'system',
  'protocol',
  'program',
  'binary',
  'image',
  'config',
  'set',
  'upgradeTo',
  'plan',
] as const;

/** `section` has the options of the command. Each expectation needs all kinds of fault of its scenario. */
export function carriedExpectations(scenarios: readonly Scenario[], section: Options): ScopedExpectation[] {
  return scenarios
    .filter(({ options }) => SAME_OPTIONS.every((name) => isDeepStrictEqual(options[name], section[name])))
    .flatMap(({ options, expect }) => {
      const faults = readFaults(options).map(({ nemesis }) => nemesis.type);
      return expect.map((each) => ({ ...each, faults }));
    });
}
