/**
 * Resolves a plan's channel to its declaration. Do not look one up by name elsewhere: a protocol and a system may share
 * a name.
 */
import type { AnyDeclaration } from '../../../impl/protocol.ts';
import type { PlannedChannel } from '../plan.ts';
import type { AnySystem, MemberGroup } from '../system.ts';

/** The protocol name of a Maelstrom program. */
export const MAELSTROM_PROTOCOL = 'node';

/** Whether this is a system, which runs as an external program, and not a protocol with a state machine. */
export function isSystem(declaration: AnyDeclaration): boolean {
  return !('handle' in declaration);
}

/** Whether members run a foreign program that the simulator can run: a library, or a Go service. */
export function isProgram(declaration: AnyDeclaration): boolean {
  return 'inRun' in declaration || ('go' in declaration && declaration.go !== undefined);
}

/** Whether members run a Go program, which in the simulator has a kernel with sockets and files. */
export function isGoService(declaration: AnyDeclaration): boolean {
  return 'builtFrom' in declaration || ('go' in declaration && declaration.go !== undefined);
}

/** Whether `--upgrade-to` gave it another build to move to. */
export const hasNewVersion = (declaration: AnyDeclaration | undefined): boolean =>
  declaration !== undefined && 'newVersion' in declaration;

/** Whether members identify each other by address, as in real systems and some libraries, and not by name. */
export function hasAddresses(declaration: AnyDeclaration): boolean {
  return 'connect' in declaration || ('inRun' in declaration && declaration.hasAddresses === true);
}

/** Whether members join through seeds, unlike those of a protocol that takes its peers from the roster. */
export const usesSeeds = (declaration: AnyDeclaration): boolean =>
  declaration.role === 'membership' || isSystem(declaration);

/** Returns the declaration that a channel refers to, or undefined if there is none. */
export function declarationOf<Known extends AnyDeclaration>(
  { protocol, system }: Pick<PlannedChannel, 'protocol' | 'system'>,
  declarations: Iterable<Known>,
): Known | undefined {
  const named = [...declarations].filter(({ name }) => name === protocol);
  const namedSystem = named.find(isSystem);
  if (system === true) return namedSystem;
  // A request has only the name.
  return named.find((declaration) => !isSystem(declaration)) ?? namedSystem;
}

/** Returns the groups that a system's adapter declares, in order. */
export const groupsOf = (declaration: AnyDeclaration | undefined): [name: string, group: MemberGroup][] =>
  Object.entries((declaration && 'connect' in declaration && (declaration as AnySystem).groups) || {});

/** Returns all member roles that these declarations define. Each group is one. */
export function rolesOf(declarations: Iterable<AnyDeclaration>): readonly string[] {
  const ownRoles = (one: AnyDeclaration) => [...Object.entries(one.memberRoles ?? {}), ...groupsOf(one)];
  return [...new Set([...declarations].flatMap(ownRoles).map(([name]) => name))];
}
