/** Numbers the kinds of message in a run, so that sender and receiver find their counters by index. */
import type { MemberChannel } from '../../../impl/member/member.ts';

export class MessageKinds {
  readonly channels: readonly MemberChannel[];
  /** By protocol index: the kinds that its `kindOf` has returned. They are so few that a scan is faster than a map. */
  readonly #known: readonly { readonly kind: string; readonly number: number }[][];
  readonly #names: string[] = [];

  constructor(channels: readonly MemberChannel[]) {
    this.channels = channels;
    this.#known = Array.from(channels, () => []);
  }

  kindOf(channel: number, message: unknown): string {
    return (this.channels[channel] as MemberChannel).protocol.kindOf(message);
  }

  numberOf(channel: number, message: unknown): number {
    const kind = this.kindOf(channel, message);
    for (const known of this.#known[channel] ?? []) if (known.kind === kind) return known.number;
    return this.#add(channel, kind);
  }

  /** Returns `channel.kind`. */
  nameOf(number: number): string {
    return this.#names[number] as string;
  }

  #add(channel: number, kind: string): number {
    const number = this.#names.push(`${this.channels[channel]?.name}.${kind}`) - 1;
    this.#known[channel]?.push({ kind, number });
    return number;
  }
}
