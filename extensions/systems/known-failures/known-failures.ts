/** Known failures of third-party systems, one file each in corpus/systems/ (see corpus/README.md). */

import { readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Plan } from '../../../domain/model/plan.ts';
import type { PropertyName } from '../../../domain/model/properties/catalogue.ts';
import { readText } from '../../../harness/app/execution/files.ts';
import { createRegistry } from '../../../harness/app/registry.ts';
import { programPath } from '../../../harness/host/program-path.ts';
import { parsePlan } from '../../../harness/plan/read-plan.ts';
import { unknownName } from '../../../util/errors.ts';

/** How a user of the system can avoid a failure. */
export interface Workaround {
  /** The workaround in one sentence. */
  readonly text: string;
  /** Where the system documents the workaround. Undefined if it was verified by experiment instead. */
  readonly source?: string;
  /**
   * The failing plan with the workaround applied. Undefined if the control demonstrates it or the system documents it.
   */
  readonly plan?: Plan;
}

export interface KnownFailure {
  readonly name: string;
  /** A few words, starting with the system's name. */
  readonly title: string;
  /** Two sentences for a reader who does not know the system. */
  readonly note: string;
  /** The system, version and package in which the failure was observed. */
  readonly seenIn: string;
  /** The upstream status (defect, documented behaviour or open issue), with the URL of the report or documentation. */
  readonly upstream: string;
  /** What the plan violates and the control satisfies: a property, or a threshold such as `return_ms.max < 20s`. */
  readonly property: PropertyName;
  readonly plan: Plan;
  readonly control: Plan;
  /** How the control differs from the plan. */
  readonly controlIs: string;
  readonly remedy: Workaround;
  /**
   * How many generated plans `hearsay explore --system NAME --seed SEED` needed to find the failure. Undefined if not
   * measured.
   */
  readonly found?: { readonly plans: number; readonly seed: string };
}

/** The file format: the control and the workaround (`remedy`) contain only the plan fields that they override. */
type KnownFailureFile = Omit<KnownFailure, 'name' | 'control' | 'remedy'> & {
  readonly control: Partial<Plan>;
  readonly remedy: Omit<Workaround, 'plan'> & { readonly plan?: Partial<Plan> };
};

const EXTENSION = '.json';

function corpusDirectory(): string {
  return join(dirname(programPath('cli.js')), '..', 'corpus', 'systems');
}

export function knownFailureNames(): string[] {
  return readdirSync(corpusDirectory())
    .filter((file) => file.endsWith(EXTENSION))
    .map((file) => file.slice(0, -EXTENSION.length))
    .sort();
}

/** Resolves the name of a failure, or of a system, to failure names. Throws a UserError if there is no match. */
export function resolveFailureNames(given: string): string[] {
  const all = knownFailureNames();
  if (all.includes(given)) return [given];
  const systems = [...new Set(all.map(systemIn))];
  if (systems.includes(given)) return all.filter((name) => systemIn(name) === given);
  const hint = `use one of ${[...systems, ...all].join(', ')}`;
  throw unknownName('no known failure has this name', given, [...systems, ...all], hint);
}

/** A failure's name starts with its system's name. */
const systemIn = (name: string): string => name.split('-')[0] ?? '';

/** Reads one of `knownFailureNames`. Rejects with a UserError if its plans cannot be run. */
export async function readKnownFailure(name: string): Promise<KnownFailure> {
  const path = join(corpusDirectory(), `${name}${EXTENSION}`);
  const entry = JSON.parse(readText(path, 'the known failure')) as KnownFailureFile;
  const read = (plan: object): Promise<Plan> => parsePlan(JSON.stringify(plan), path, createRegistry().catalog);
  const { plan: change, ...workaround } = entry.remedy;
  return {
    ...entry,
    name,
    plan: await read(entry.plan),
    control: await read({ ...entry.plan, ...entry.control }),
    remedy: change === undefined ? workaround : { ...workaround, plan: await read({ ...entry.plan, ...change }) },
  };
}

/** Returns the duration of the longest of the failure's plans. */
export function longestSeconds({ plan, control, remedy: workaround }: KnownFailure): number {
  const phases = [plan, control, workaround.plan ?? plan].map((each) => each.closing);
  return Math.ceil(Math.max(...phases.map(({ healAtMs, deadlineMs }) => healAtMs + deadlineMs)) / 1000);
}
