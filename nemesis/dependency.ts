/**
 * Faults of a server in an adapter's `dependsOn`. Each wraps an ordinary fault, which is injected with the server as its
 * victim. To checkers it is a fault of the members that lose the server, so nothing else needs to know that name.
 */

import type { FaultEffect } from '../impl/protocol.ts';
import type { FaultBase, LinkBlock, MemberFault } from './contract/fault.ts';
import type { FaultKind } from './contract/nemesis.ts';
import { linksOfSelection } from './targets.ts';

export interface DependencyFault extends MemberFault {
  readonly type: 'dependency';
  readonly server: string;
  /** What happens to the server: the type of a fault and its own fields. */
  readonly fault: { readonly type: string; readonly [field: string]: unknown };
  /** For a network fault: only what the server receives or sends. Defaults to both. */
  readonly direction?: 'in' | 'out' | undefined;
}

export const isDependencyFault = (fault: FaultBase): fault is DependencyFault => fault.type === 'dependency';

/** Returns what the fault does to the server's process, or undefined if it acts on its packets. */
export function serverActionOf(fault: FaultBase): 'kill' | 'pause' | undefined {
  const type = isDependencyFault(fault) ? fault.fault.type : undefined;
  return type === 'kill' || type === 'pause' ? type : undefined;
}

/** Returns the wrapped fault, with the server as its target or at one end of its links. */
export function unwrapped(wrapper: DependencyFault): FaultBase {
  const { type: _, fault, direction, targets, found: __, ...shared } = wrapper;
  const links: readonly LinkBlock[] = linksOfSelection([wrapper.server], targets, direction);
  if (fault.type === 'partition') return { ...shared, ...fault, ...{ shape: wrapper.server }, cuts: links };
  const isOnServer = serverActionOf(wrapper) !== undefined || fault.type === 'slow';
  return { ...shared, ...fault, ...(isOnServer ? { targets: [wrapper.server] } : { links }) };
}

/** The fields that say whom a fault hits and whether it returns. The wrapper decides that. */
export const WRAPPER_FIELDS = ['targets', 'links', 'cuts', 'shape', 'restart'];

const LABELS: Readonly<Record<string, string>> = { kill: 'crashed', pause: 'paused', partition: 'cut off' };

/** Returns the kind of fault that wraps one of `kinds`. */
export function dependencyKind(kinds: readonly FaultKind[]): FaultKind<DependencyFault> {
  const kindOf = ({ fault }: DependencyFault) => kinds.find(({ type }) => type === fault.type) as FaultKind;
  const effectOf = (wrapper: DependencyFault): FaultEffect =>
    serverActionOf(wrapper) ? { lossRate: 1 } : kindOf(wrapper).effect(unwrapped(wrapper));
  return {
    type: 'dependency',
    colour: '#6b4f2a',
    counts: 'messages',
    fields(schemas) {
      const { z, name, targets } = schemas;
      const [first, ...others] = kinds.map((kind) => {
        const own = Object.entries(kind.fields(schemas)).filter(([field]) => !WRAPPER_FIELDS.includes(field));
        return z.strictObject({ type: z.literal(kind.type), ...Object.fromEntries(own) });
      });
      const fault = z.discriminatedUnion('type', [first as NonNullable<typeof first>, ...others]);
      return { server: name, targets, fault, direction: z.enum(['in', 'out']).optional() };
    },
    problem: (wrapper, behaviours) => kindOf(wrapper).problem?.(unwrapped(wrapper), behaviours),
    strength(wrapper) {
      const { server, fault, direction } = wrapper;
      const what = LABELS[fault.type] ?? `${fault.type} ${kindOf(wrapper).strength(unwrapped(wrapper))}`;
      return `${server} ${what}${direction ? `, ${direction === 'in' ? 'inbound' : 'outbound'} only` : ''}`;
    },
    effect: (wrapper) => ({ ...effectOf(wrapper), server: wrapper.server }),
    drainMs(wrapper) {
      const [kind, fault] = [kindOf(wrapper), unwrapped(wrapper)];
      return kind.drainMs?.(fault) ?? kind.stall?.catchUpMs(fault) ?? effectOf(wrapper).delayMs ?? 0;
    },
    needs: ['dependencies'],
  };
}
