/** The fields by which a fault says who gets an address that a member has given up. */
import type { FieldSchemas } from './contract/nemesis.ts';

export interface TakesAddresses {
  /**
   * By target: the member whose last given-up address it gets. If that is not free, it gets an unused one, and the
   * fault has no effect.
   */
  readonly addressOf?: { readonly [target: string]: string } | undefined;
}

export interface FreesAddresses {
  /** When a target's process has exited, a member of another cluster starts at its address, and runs until the end. */
  readonly foreignMember?: true | undefined;
}

export const addressOfField = ({ z, name }: FieldSchemas) =>
  z.record(name as ReturnType<typeof z.string>, name).optional();
export const foreignMemberField = ({ z }: FieldSchemas) => z.literal(true).optional();

/** Describes these fields, for a fault's `strength`. */
export function describeAddresses({ addressOf, foreignMember }: TakesAddresses & FreesAddresses): string[] {
  const donors = Object.values(addressOf ?? {});
  const reuse = donors.length === 1 ? `old address of ${donors[0]}` : 'reused addresses';
  return [...(donors.length === 0 ? [] : [reuse]), ...(foreignMember === true ? ['foreign member'] : [])];
}

/** Returns the fault without each of these fields in turn, for shrinking. */
export function withoutAddressFields<Fault extends TakesAddresses & FreesAddresses>(fault: Fault): Fault[] {
  return (['foreignMember', 'addressOf'] as const)
    .filter((field) => fault[field] !== undefined)
    .map((field) => {
      const { [field]: _, ...rest } = fault;
      return rest as Fault;
    });
}

/** Gives each target the address of the donor at its index, as far as there are donors. */
export function addressesFrom(targets: readonly string[], donors: readonly string[]): TakesAddresses {
  const pairs = donors.slice(0, targets.length).map((donor, index) => [targets[index], donor]);
  return pairs.length === 0 ? {} : { addressOf: Object.fromEntries(pairs) };
}
