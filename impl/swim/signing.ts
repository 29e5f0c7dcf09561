/**
 * Signed mode, an extension of SWIM. Each member signs its incarnation and its leave. An update about a member is
 * accepted only with that member's signature for the incarnation, so no one else can raise its incarnation, start a
 * life for it or make it leave. Anyone can still suspect it, but that costs only one refutation: `dead` from another
 * member is downgraded to `suspect`, and a member that others suspect is pinged immediately (swim.ts).
 *
 * Overhead: 88 bytes for the sender and for each update. A signature is verified once, and only if its update is new.
 */
import { ALIVE, LEFT, supersedes, type Update } from '../primitives/membership-order.ts';
import { fieldsOf } from '../primitives/message-shape.ts';
import type { Data } from '../protocol.ts';
import type { SwimMessage } from './messages.ts';
import type { Proof, SwimContext, SwimState } from './state.ts';

/** Encoded size of a signature, including its header. */
export const SIGNATURE_BYTES = 88;

/** Returns the payload that a member signs to attest its incarnation or its leave. */
export function signaturePayload(name: string, life: number, incarnation: number, left: boolean): string {
  return JSON.stringify(['swim', name, life, incarnation, left]);
}

function selfSignature(state: SwimState, left: boolean, ctx: SwimContext): string {
  const text = signaturePayload(state.self, state.life, state.incarnation, left);
  if (state.selfProof?.text === text) return state.selfProof.signature;
  const signature = ctx.signer?.sign(text) ?? '';
  state.selfProof = { text, signature };
  return signature;
}

function signatureOf(state: SwimState, [name, life, incarnation, status]: Update, ctx: SwimContext): string {
  if (name === state.self) return selfSignature(state, status === LEFT, ctx);
  const proof = state.proofs.get(name);
  if (proof === undefined || proof.life !== life || proof.incarnation !== incarnation) return '';
  return status === LEFT ? proof.left : proof.alive;
}

/**
 * Returns the message with signatures (`g`) for its sender, each update (`u`), and the target of an indirect ack
 * (`iack`).
 */
export function signMessage(state: SwimState, message: SwimMessage, ctx: SwimContext): SwimMessage {
  const g = [selfSignature(state, false, ctx), ...message.u.map((update) => signatureOf(state, update, ctx))];
  if (message.k === 'iack') g.push(signatureOf(state, [message.t, message.l, message.j, ALIVE], ctx));
  return { ...message, g };
}

/**
 * Returns the message without the updates (`u`) whose signatures (`g`) are invalid. Undefined if the sender's signature
 * is invalid, or the target's in an indirect ack (`iack`).
 */
export function verifyMessage(
  state: SwimState,
  from: string,
  fromLife: number,
  message: SwimMessage,
  ctx: SwimContext,
): SwimMessage | undefined {
  const { g } = message;
  if (g === undefined || !isAuthentic(state, [from, fromLife, message.i, ALIVE], g[0], ctx)) return undefined;
  if (message.k === 'iack' && !isAuthentic(state, [message.t, message.l, message.j, ALIVE], g.at(-1), ctx)) {
    return undefined;
  }
  const u = message.u.filter((update, index) => isAuthentic(state, update, g[index + 1], ctx));
  return { ...message, u };
}

function isAuthentic(state: SwimState, update: Update, signature: string | undefined, ctx: SwimContext): boolean {
  const [name, life, incarnation, status] = update;
  // A member can check updates about itself against its local state, without a signature.
  if (name === state.self) {
    return life === state.life && incarnation <= state.incarnation && (status !== LEFT || state.left);
  }
  if (!state.roster.has(name) || signature === undefined) return false;
  const stored = state.table.get(name);
  // A stale update has no effect, so skip verification.
  if (stored !== undefined && !supersedes(update, stored)) return true;
  // In a cluster that starts formed, nobody has received a signature for the incarnation that every member begins with.
  if (signature === '' && life === 1 && incarnation === 0 && status !== LEFT) return true;
  const proof = state.proofs.get(name);
  const hasProof = proof?.life === life && proof.incarnation === incarnation;
  if (hasProof && (status === LEFT ? proof.left !== '' : proof.alive !== '')) return true;
  const text = signaturePayload(name, life, incarnation, status === LEFT);
  if (ctx.signer?.verify(name, text, signature) !== true) return false;
  const before: Pick<Proof, 'alive' | 'left'> = hasProof ? proof : { alive: '', left: '' };
  const alive = status === LEFT ? before.alive : signature;
  const left = status === LEFT ? signature : before.left;
  storeProof(state, name, { life, incarnation, alive, left });
  ctx.persist({ p: [name, life, incarnation, alive, left] });
  return true;
}

function storeProof(state: SwimState, name: string, proof: Proof): void {
  state.proofs.set(name, proof);
  state.fullState = undefined;
}

type ProofRecord = [name: string, life: number, incarnation: number, alive: string, left: string];

/** Restores the signatures from the proof records (`p`) that this life persisted. */
export function restoreProofs(state: SwimState, records: readonly Data[]): void {
  for (const record of records) {
    const { p } = fieldsOf(record);
    if (!Array.isArray(p)) continue;
    const [name, life, incarnation, alive, left] = p as ProofRecord;
    storeProof(state, name, { life, incarnation, alive, left });
  }
}
