/** Splits the parsed options of the command line or the library into the parts that the layers below read. */

import type { BackendOptions } from '../cluster-registry.ts';
import type { SubjectFlags } from '../subjects/subject-flags.ts';
import { PLANNING_FLAGS, type PlanSourceOptions } from './plan-from-options.ts';

/** What a run is checked against, where it is stored, and how its result is printed. */
export interface OutputOptions {
  readonly slo?: string | undefined;
  readonly baseline?: string | undefined;
  readonly out?: string | undefined;
  readonly json?: true | undefined;
  readonly markdown?: true | undefined;
  readonly verbose?: true | undefined;
}

/** All options by the names of their flags. Only the entry points see this flat form. */
export type ParsedOptions = SubjectFlags &
  PlanSourceOptions &
  BackendOptions &
  OutputOptions &
  Pick<RunRequest, 'runs' | 'parallel'>;

export interface RunRequest {
  readonly subject: SubjectFlags;
  readonly planning: PlanSourceOptions;
  readonly backend: BackendOptions;
  readonly output: OutputOptions;
  readonly runs?: number | undefined;
  /** The most runs that may be under way at once. */
  readonly parallel?: number | undefined;
}

export function toRunRequest(options: ParsedOptions): RunRequest {
  return {
    subject: pickSubjectFlags(options),
    planning: {
      ...pick(options, [...PLANNING_FLAGS, 'set', 'faults', 'plan']),
      avoidsReadBack: options.cluster === 'sim' || options.attach !== undefined,
    },
    backend: pick(options, ['cluster', 'dockerHost', 'port']),
    output: pick(options, ['slo', 'baseline', 'out', 'json', 'markdown', 'verbose']),
    runs: options.runs,
    parallel: options.parallel,
  };
}

const SUBJECT_KEYS = ['system', 'program', 'binary', 'image', 'upgradeTo', 'strict', 'context'] as const;
const ATTACH_KEYS = [
  'attach',
  'namespace',
  'allowUnconverged',
  'yes',
  'allowDataLoss',
  'ipv4Only',
  'partitionClients',
] as const;

/** Overlaps with other parts: a saved plan can name the system, and the backend decides how an image runs. */
export function pickSubjectFlags(options: SubjectFlags): SubjectFlags {
  return pick(options, [...SUBJECT_KEYS, ...ATTACH_KEYS, 'protocol', 'plan', 'cluster', 'dockerHost']);
}

function pick<T, Key extends keyof T>(options: T, keys: readonly Key[]): Pick<T, Key> {
  return Object.fromEntries(keys.map((key) => [key, options[key]])) as Pick<T, Key>;
}
