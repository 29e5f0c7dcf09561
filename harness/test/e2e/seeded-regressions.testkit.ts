/**
 * Test support: wrappers that give a protocol a regression of a known size. They leave the messages that it reacts to
 * unchanged.
 */
import type { AnyProtocol, Context, Data, Observation } from '../../../impl/protocol.ts';

type AnyContext = Context<unknown>;

/** Sends a copy of each message, which the receiver ignores. */
export function withDoubledBandwidth(protocol: AnyProtocol): AnyProtocol {
  const isCopy = (message: unknown): boolean => typeof message === 'object' && message !== null && 'copy' in message;
  return {
    ...protocol,
    decode: (raw) => (isCopy(raw) ? raw : protocol.decode(raw)),
    kindOf: (message) => (isCopy(message) ? 'copy' : protocol.kindOf(message)),
    handle(state, event, ctx) {
      if (event.type === 'message' && isCopy(event.message)) return;
      const twice = (how: 'send' | 'stream') => (to: string, message: unknown) => {
        ctx[how](to, message);
        ctx[how](to, { copy: message });
      };
      protocol.handle(state, event, overriding(ctx, { send: twice('send'), stream: twice('stream') }));
    },
  };
}

/** Drops this share of the deliveries of broadcasts to members other than their origin. */
export function withLostDeliveries(protocol: AnyProtocol, share: number): AnyProtocol {
  return withDeliveryDelay(protocol, (_, ctx) => (ctx.random.next() < share ? undefined : 0));
}

/** Doubles the latency of each delivery that took longer than `fromMs`. Make one for each run. */
export function withDoubledTail(protocol: AnyProtocol, fromMs: number): AnyProtocol {
  return withDeliveryDelay(protocol, (ageMs) => (ageMs > fromMs ? ageMs : 0));
}

/** `delayOf` returns how long a delivery of this age is held back, or undefined to drop it. */
function withDeliveryDelay(
  protocol: AnyProtocol,
  delayOf: (ageMs: number, ctx: AnyContext) => number | undefined,
): AnyProtocol {
  // Shared by the simulated members, whose clocks agree.
  const acceptedAt = new Map<string, number>();
  const bootedAt = new Map<string, number>();
  const emitVia = (ctx: AnyContext) => (observation: Observation) => {
    if (observation.kind === 'broadcast') acceptedAt.set(`${ctx.self} ${ctx.life} ${observation.sequence}`, ctx.now());
    if (observation.kind !== 'deliver' || observation.origin === ctx.self) return ctx.emit(observation);
    const { origin, originLife, sequence } = observation;
    // A delivery's clock stands still while its receiver is down.
    const startMs = Math.max(acceptedAt.get(`${origin} ${originLife} ${sequence}`) ?? 0, bootedAt.get(ctx.self) ?? 0);
    const delayMs = delayOf(ctx.now() - startMs, ctx);
    if (delayMs === 0) ctx.emit(observation);
    else if (delayMs !== undefined) ctx.setTimer(delayMs, { held: observation as Data });
  };
  return {
    ...protocol,
    handle(state, event, ctx) {
      if (event.type === 'start') bootedAt.set(ctx.self, ctx.now());
      const held = event.type === 'timer' ? (event.timer as { held?: Observation } | null)?.held : undefined;
      if (held === undefined) protocol.handle(state, event, overriding(ctx, { emit: emitVia(ctx) }));
      else ctx.emit(held);
    },
  };
}

function overriding(ctx: AnyContext, overrides: Partial<AnyContext>): AnyContext {
  return new Proxy(ctx, {
    get(target, key) {
      const value = Reflect.get(overrides, key) ?? Reflect.get(target, key);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
}
