/**
 * The adapter API: how to run an existing system, unmodified, as the cluster under test. hearsay starts each member's
 * process in its own network, injects faults, polls the members' views and checks them. An adapter supplies the
 * system-specific parts. serf.ts is an example. The comments in adapter/ are also the text of the reference.
 */

import type { Declaration } from '../../impl/protocol.ts';
import type { SystemStep } from './adapter/administration.ts';
import type { Capabilities, CapabilityFields } from './adapter/capabilities.ts';
import type { AdapterCore } from './adapter/core.ts';
import type { AnyClient, MemberClient, ObservingClient } from './adapter/member-client.ts';

export type { StepContext, SystemStep } from './adapter/administration.ts';
export type { Directive, Endpoint } from './adapter/attachment.ts';
export type { Capabilities } from './adapter/capabilities.ts';
export type { ConfigFiles, ConfigTaken } from './adapter/config-import.ts';
export type { MemberCommand } from './adapter/core.ts';
export type { MemberGroup } from './adapter/formation.ts';
export type { SkippedDataChecks } from './adapter/guarantees.ts';
export type * from './adapter/member.ts';
export type * from './adapter/member-client.ts';
export type { Dependency, DependencyHost, NewCluster } from './adapter/preparation.ts';
export type { FilePatch, GoSource, Patches } from './adapter/simulation.ts';

/**
 * The default export of a custom adapter module: the core, and any capabilities. A capability's fields may also stand
 * directly in the adapter. `Client` is `Omit<MemberClient, 'view'>` for a system that only reports deliveries.
 */
export type Adapter<Settings = Record<string, never>, Client = MemberClient> = AdapterCore<Settings, Client> &
  Partial<Capabilities<Settings>> &
  CapabilityFields<Settings>;

/** An adapter whose clients return their whole observation from `view()`. */
export type ObservingAdapter<Settings = Record<string, never>> = Adapter<Settings, ObservingClient>;

/** An adapter as hearsay reads it: in the flat form, and with the defaults of custom-adapter.ts. */
export interface System<Settings = unknown, Client = MemberClient>
  extends Declaration<Settings>,
    Omit<AdapterCore<Settings, Client> & CapabilityFields<Settings>, keyof Declaration<unknown>> {
  readonly install: string;
  readonly usualTimeMs: number;
  readonly operatorSteps?: { readonly [step: string]: SystemStep<Settings> };
}

// biome-ignore lint/suspicious/noExplicitAny: the type of its settings stays inside each adapter
export type AnySystem = System<any, AnyClient>;
