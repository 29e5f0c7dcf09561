/** The capabilities that depend on what members run, whatever the backend. They follow from its declarations. */
import type { AnyDeclaration } from '../../../impl/protocol.ts';
import type { Capability, Support } from '../../../nemesis/contract/capabilities.ts';
import type { RequestedNemesis } from '../../../nemesis/contract/nemesis.ts';
import { hasAddresses, isGoService, MAELSTROM_PROTOCOL } from '../claims/declarations.ts';
import type { AnySystem } from '../system.ts';

/** Returns what the protocols, the program or the system of a run support. */
export function subjectSupport(declarations: readonly AnyDeclaration[]): Support {
  return (need) => {
    const reason = whyNot(need, declarations);
    return reason === undefined ? undefined : { reason };
  };
}

export const systemAmong = (declarations: readonly AnyDeclaration[]): AnySystem | undefined =>
  declarations.find((declaration): declaration is AnySystem => 'connect' in declaration);

/** Returns a nemesis as it applies to this subject. */
export const nemesisFor = (nemesis: RequestedNemesis, declarations: readonly AnyDeclaration[]): RequestedNemesis =>
  systemAmong(declarations) === undefined ? nemesis : { ...nemesis, ...nemesis.forSystem };

/** Returns how messages call a protocol, program or system. */
export const subjectName = ({ name }: AnyDeclaration): string => (name === MAELSTROM_PROTOCOL ? 'a program' : name);

/** Whether this is foreign code that addresses members by name, so that hearsay cannot redirect its messages. */
const hasOnlyNames = (declaration: AnyDeclaration): boolean =>
  ('inRun' in declaration || declaration.name === MAELSTROM_PROTOCOL) && !hasAddresses(declaration);

function whyNot(need: Capability, declarations: readonly AnyDeclaration[]): string | undefined {
  const [first, second] = declarations;
  const name = first !== undefined && second === undefined ? subjectName(first) : 'this set of protocols';
  const system = systemAmong(declarations);
  switch (need) {
    case 'byzantine':
      if (declarations.some(({ byzantineBehaviours = {} }) => Object.keys(byzantineBehaviours).length > 0)) break;
      return `${name} has no Byzantine behaviours`;
    case 'copies':
      return system === undefined ? 'only real systems have twins, clones and stale restarts' : undefined;
    case 'tcp-connections':
      return system === undefined ? 'only real systems have faults of single TCP connections' : undefined;
    case 'ports':
      return system === undefined ? 'only real systems have ports that a fault can select' : undefined;
    case 'transport':
      if (declarations.every((declaration) => declaration.name !== MAELSTROM_PROTOCOL)) break;
      return "a program's messages use neither TCP nor UDP";
    case 'new-address':
      if (declarations.some(hasAddresses) && !declarations.some(hasOnlyNames)) break;
      return 'only real systems and libraries with hasAddresses can change addresses';
    case 'reused-address':
      return declarations.some(hasOnlyNames)
        ? `${name} addresses members by name, so none can reuse an address`
        : undefined;
    case 'foreign-member':
      if (declarations.some(({ role }) => role === 'membership')) break;
      return 'a foreign member needs a protocol that lists members, such as swim';
    case 'system-calls':
    case 'preemption':
      return declarations.some(isGoService) ? undefined : `${name} is not a Go service that the simulator runs`;
    case 'seeds':
      return system?.discovery === 'none' ? `${name} has no seeds` : undefined;
    case 'seed-lookups':
      if (system === undefined || system.discovery === 'name') break;
      return `${name} is given addresses as seeds, so it makes no lookup (its adapter lacks discovery: 'name')`;
  }
  return undefined;
}
