/** Extension points for the kinds of subject, and for what is added to a run's results. */

import type { Facts } from '../../domain/facts/facts.ts';
import { ExtensionPoint } from '../../domain/model/extension-point.ts';
import type { HistoryLine } from '../../domain/model/history.ts';
import type { Plan } from '../../domain/model/plan.ts';
import type { PropertyName } from '../../domain/model/properties/catalogue.ts';
import type { BuildPart } from '../../domain/model/recorded/build.ts';
import type { AnySystem } from '../../domain/model/system.ts';
import type { GoSource } from '../../domain/model/systems/go-source.ts';
import type { RunVerdict } from '../../domain/model/verdict.ts';
import type { NewBuild } from '../clusters/common/backend.ts';
import type { EnvironmentVariables, Requirement } from '../clusters/requirements.ts';
import type { OtherBuilds, ProtocolBuilds } from '../subjects/protocol-sources.ts';
import type { OptionTable } from './options/option-kinds.ts';
import type { ProtocolSet } from './protocol-registry.ts';
import type { Subject, SystemSubject } from './subjects/subject.ts';
import type { PodFlags, SystemFlags } from './subjects/subject-flags.ts';

const PRELOADED = { isPreloaded: true };

/** Programs that speak Maelstrom's protocol. */
export interface Programs {
  /** Throws a UserError that names `flag` if the command cannot start. */
  check(command: string, flag?: string): void;
  /** `command` is undefined if only the plan is known, since a plan does not name the program. */
  subjectOf(command: string | undefined): Subject;
}

export const PROGRAMS = new ExtensionPoint<Programs>('support for Maelstrom programs', PRELOADED);

/** Go services in the simulator. */
export interface GoServices {
  requirement(environment: EnvironmentVariables): Requirement;
  /** Applies `--binary` and `--upgrade-to` to the Go protocol of a command. */
  withBuilds(protocols: ProtocolSet, builds: ProtocolBuilds): ProtocolSet;
  /** Resolves the value of `flag`, another checkout or version of `source`, to a value of `--binary`. */
  otherBuild(source: GoSource, given: string, flag: string, options: { readonly takesAnyProgram: boolean }): string;
  /** Builds the program, and identifies the result. `path` is undefined for a published package. */
  identify(source: GoSource): Promise<BuildPart & { readonly path: string | undefined }>;
  /** Returns the simulated counterpart of a system whose members are real processes. */
  simulate(real: SystemSubject, spec: string, builds?: OtherBuilds): SystemSubject;
  /** Returns the simulated counterpart of `real`, which is an upgrade between these two simulated systems. */
  pair(real: SystemSubject, old: SystemSubject, next: SystemSubject): SystemSubject;
}

export const GO_SERVICES = new ExtensionPoint<GoServices>('support for Go services', PRELOADED);

export interface AttachFlags extends SystemFlags {
  /** The flags that select the system. */
  readonly flags: readonly string[];
  readonly host: string | undefined;
}

/** Systems whose members are not hearsay's own processes or containers. `spec` is the value of `--system`. */
export interface Deployments {
  /** Finds the members that `--attach` selects. Rejects with a UserError if there are none. */
  attachedSystem(system: AnySystem, spec: string, selector: string, flags: AttachFlags): Promise<SystemSubject>;
  /** Members run an image in pods that hearsay manages. */
  systemInPods(
    system: AnySystem,
    spec: string,
    flags: readonly string[],
    pods: PodFlags,
    newBuild: NewBuild | undefined,
  ): SystemSubject;
}

export const DEPLOYMENTS = new ExtensionPoint<Deployments>('support for Kubernetes and attached clusters');

/** Returns a subject that runs protocols in Kubernetes pods. */
export const PROTOCOLS_IN_PODS = new ExtensionPoint<(flags: PodFlags, protocols: ProtocolSet) => Subject>(
  'support for Kubernetes',
);

/** Follows a run's history, and renders the page that plays it back, unless the run should have none. */
export interface PlaybackRecorder {
  line(line: HistoryLine): void;
  page(plan: Plan, verdict: RunVerdict, facts: Facts): string | undefined;
}

export const PLAYBACK = new ExtensionPoint<() => PlaybackRecorder>('playback');

/** Resolves to lines about a known failure of the system that resembles the violation of one of these properties. */
export const KNOWN_FAILURES = new ExtensionPoint<
  (system: string, plan: Plan, properties: readonly PropertyName[]) => Promise<string[]>
>('known failures');

/** The options of `explore`, for its section of hearsay.yaml. */
export const SEARCH_OPTIONS = new ExtensionPoint<OptionTable>('search', PRELOADED);
