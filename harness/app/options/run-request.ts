/** Splits the parsed options of the command line or the library into the parts that the layers below read. */

import type { SubjectFlags } from '../subjects/subject-flags.ts';
import type { PlanSourceOptions } from './plan-from-options.ts';
import { type BackendOptions, namesWith, type OptionsWith } from './run-options.ts';

/** What a run is checked against, where it is stored, and how its result is printed. */
export type OutputOptions = OptionsWith<'output'>;

/** All options by the names of their flags. Only the entry points see this flat form. */
export type ParsedOptions = SubjectFlags & PlanSourceOptions & BackendOptions & OutputOptions & OptionsWith<'command'>;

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
      ...pick(options, [...namesWith('planning'), 'faults', 'steps']),
      avoidsReadBack: options.cluster === 'sim' || options.attach !== undefined,
    },
    backend: pick(options, namesWith('backend')),
    output: pick(options, namesWith('output')),
    runs: options.runs,
    parallel: options.parallel,
  };
}

/** Overlaps with other parts: a saved plan can name the system, and the backend decides how an image runs. */
export function pickSubjectFlags(options: SubjectFlags): SubjectFlags {
  return pick(options, namesWith('subject'));
}

function pick<T, Key extends keyof T>(options: T, keys: readonly Key[]): Pick<T, Key> {
  return Object.fromEntries(keys.map((key) => [key, options[key]])) as Pick<T, Key>;
}
