/** Counts the messages of one level by kind, in bounded memory. */
import { kindKey, type LogMessage, mergeMessages } from '../../model/recorded/run-logs.ts';
import { commonTemplates } from './templates.ts';

const MAX_KINDS = 200;
/** Fewer variants of a message may be its causes, which must stay apart. */
const MIN_VARIANTS = 20;
/** Making room for many kinds at once keeps the cost per line constant. */
const ROOM = 50;
/** What is left out counts as one kind, so that a flood which only one build has is a new message too. */
const OTHERS = 'messages of too many kinds';

export class MessageCounts {
  readonly #kinds = new Map<string, LogMessage>();

  get messages(): LogMessage[] {
    return [...this.#kinds.values()];
  }

  get omitted(): number {
    return this.messages.find(({ template }) => template === OTHERS)?.count ?? 0;
  }

  add(message: Omit<LogMessage, 'quote'>, quote: () => readonly string[]): void {
    const key = kindKey(message);
    const known = this.#kinds.get(key);
    this.#kinds.set(key, known === undefined ? { ...message, quote: quote() } : mergeMessages(known, message));
    if (this.#kinds.size > MAX_KINDS) this.#makeRoom();
  }

  /** Merges the variants of a message. If that is not enough, the first, the last and the most frequent kinds stay. */
  #makeRoom(): void {
    const variants = commonTemplates(this.messages, MIN_VARIANTS);
    for (const message of variants.keys()) this.#kinds.delete(kindKey(message));
    for (const [message, template] of variants) this.add({ ...message, template }, () => message.quote);
    const excess = Math.max(0, this.#kinds.size - (MAX_KINDS - ROOM));
    const rarestFirst = this.messages.slice(ROOM, -ROOM).sort((a, b) => a.count - b.count);
    const evicted = rarestFirst.slice(0, excess);
    for (const message of evicted) this.#kinds.delete(kindKey(message));
    for (const { level, members, quote, count } of evicted)
      this.add({ level, template: OTHERS, count, members }, () => quote);
  }
}
