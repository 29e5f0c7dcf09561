/** A graceful restart, as one step of a rollout: SIGTERM, SIGKILL after the grace period, and then a new process. */

import {
  addressOfField,
  describeAddresses,
  type FreesAddresses,
  foreignMemberField,
  type TakesAddresses,
  withoutAddressFields,
} from './addresses.ts';
import type { MemberFault } from './contract/fault.ts';
import type { FaultKind, FieldSchemas, Version } from './contract/nemesis.ts';

/** Kubernetes' default `terminationGracePeriodSeconds`. */
export const DEFAULT_GRACE_MS = 30_000;
export const MAX_GRACE_MS = 3_600_000;

export const graceField = ({ z }: FieldSchemas) => z.number().min(0).max(MAX_GRACE_MS);
export const versionField = ({ z }: FieldSchemas) => z.enum(['old', 'new']).optional();

/** The new process starts at `untilMs`, or once the old one has exited if that is later. */
export interface RestartFault extends MemberFault, TakesAddresses, FreesAddresses {
  readonly type: 'restart';
  readonly restart: 'with-state' | 'without-state';
  readonly graceMs: number;
  readonly newAddress?: true | undefined;
  /** The version that the members run from then on. By default they keep theirs. */
  readonly version?: Version | undefined;
}

export const restart: FaultKind<RestartFault> = {
  type: 'restart',
  colour: '#00838f',
  counts: 'members',
  fields: (schemas) => ({
    targets: schemas.targets,
    restart: schemas.z.enum(['with-state', 'without-state']),
    graceMs: graceField(schemas),
    newAddress: schemas.z.literal(true).optional(),
    version: versionField(schemas),
    addressOf: addressOfField(schemas),
    foreignMember: foreignMemberField(schemas),
  }),
  problem({ newAddress, addressOf, foreignMember }) {
    if (newAddress === true || (addressOf ?? foreignMember) === undefined) return undefined;
    const at = addressOf === undefined ? 'foreignMember' : 'addressOf';
    return { at, what: 'needs newAddress', given: undefined, hint: 'add "newAddress": true' };
  },
  strength: ({ restart: mode, newAddress, version, ...fault }) =>
    [
      'SIGTERM',
      mode === 'without-state' && 'without state',
      newAddress && fault.addressOf === undefined && 'new address',
      ...describeAddresses(fault),
      version && `${version} version`,
    ]
      .filter(Boolean)
      .join(', '),
  needs: ['kill'],
  effect: () => ({ process: 'kill' }),
  weaker: ({ newAddress, ...fault }) => [
    ...withoutAddressFields({ ...fault, ...(newAddress && { newAddress }) }),
    ...(newAddress === undefined || (fault.addressOf ?? fault.foreignMember) !== undefined ? [] : [fault]),
    ...(fault.restart === 'with-state'
      ? []
      : [{ ...fault, ...(newAddress && { newAddress }), restart: 'with-state' as const }]),
  ],
  process: ({ restart: back, graceMs, newAddress, version, addressOf, foreignMember }) => ({
    action: 'kill',
    isMaintenance: true,
    back,
    graceMs,
    moves: newAddress,
    version,
    addressOf,
    foreignMember,
  }),
};
