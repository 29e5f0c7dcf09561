/** Numbers the kinds of message in a run, so that sender and receiver find their counters by index. */
import type { MemberChannel } from '../../../impl/member/member.ts';

export class MessageKinds {
  readonly channels: readonly MemberChannel[];
  /** By protocol index, then by the kind that the protocol's `kindOf` returns. */
  readonly #numbers: readonly Map<string, number>[];
  readonly #names: string[] = [];

  constructor(channels: readonly MemberChannel[]) {
    this.channels = channels;
    this.#numbers = Array.from(channels, () => new Map());
  }

  kindOf(channel: number, message: unknown): string {
    return (this.channels[channel] as MemberChannel).protocol.kindOf(message);
  }

  numberOf(channel: number, message: unknown): number {
    const kind = this.kindOf(channel, message);
    return this.#numbers[channel]?.get(kind) ?? this.#add(channel, kind);
  }

  /** Returns `channel.kind`. */
  nameOf(number: number): string {
    return this.#names[number] as string;
  }

  #add(channel: number, kind: string): number {
    const number = this.#names.push(`${this.channels[channel]?.name}.${kind}`) - 1;
    this.#numbers[channel]?.set(kind, number);
    return number;
  }
}
