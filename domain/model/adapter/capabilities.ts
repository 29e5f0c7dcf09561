import type { AdministrationCapability } from './administration.ts';
import type { AttachmentCapability } from './attachment.ts';
import type { ClientLoadCapability } from './client-load.ts';
import type { ConfigImportCapability } from './config-import.ts';
import type { ConfigurationCapability } from './configuration.ts';
import type { ConnectivityCapability } from './connectivity.ts';
import type { FormationCapability } from './formation.ts';
import type { GuaranteesCapability } from './guarantees.ts';
import type { InstallationCapability } from './installation.ts';
import type { LifecycleCapability } from './lifecycle.ts';
import type { PreparationCapability } from './preparation.ts';
import type { ReportingCapability } from './reporting.ts';
import type { SimulationCapability } from './simulation.ts';

/**
 * The optional parts of an adapter, by the name under which it has them. The type of each says what it is for. A field
 * may instead stand directly in the adapter, so that an adapter that spreads another can override a single field. It is
 * an error to give a field in both forms, or in a capability that does not have it. In a capability's methods, `this`
 * is the capability.
 */
export interface Capabilities<Settings> {
  readonly guarantees: GuaranteesCapability<Settings>;
  readonly clientLoad: ClientLoadCapability<Settings>;
  readonly lifecycle: LifecycleCapability<Settings>;
  readonly preparation: PreparationCapability<Settings>;
  readonly formation: FormationCapability<Settings>;
  readonly administration: AdministrationCapability<Settings>;
  readonly installation: InstallationCapability<Settings>;
  readonly simulation: SimulationCapability<Settings>;
  readonly configuration: ConfigurationCapability<Settings>;
  readonly configImport: ConfigImportCapability<Settings>;
  readonly connectivity: ConnectivityCapability<Settings>;
  readonly attachment: AttachmentCapability<Settings>;
  readonly reporting: ReportingCapability<Settings>;
}

/** The fields of all capabilities, side by side. */
export type CapabilityFields<Settings> = GuaranteesCapability<Settings> &
  ClientLoadCapability<Settings> &
  LifecycleCapability<Settings> &
  PreparationCapability<Settings> &
  FormationCapability<Settings> &
  AdministrationCapability<Settings> &
  InstallationCapability<Settings> &
  SimulationCapability<Settings> &
  ConfigurationCapability<Settings> &
  ConfigImportCapability<Settings> &
  ConnectivityCapability<Settings> &
  AttachmentCapability<Settings> &
  ReportingCapability<Settings>;
