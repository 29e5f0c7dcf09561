/** Counts the messages of one level by kind, in bounded memory. */
import { kindKey, type LogKind, type LogMessage } from '../../model/recorded/run-logs.ts';
import { commonTemplates } from './templates.ts';

const MAX_KINDS = 200;
/** Fewer variants of a message may be its causes, which must stay apart. */
const MIN_VARIANTS = 20;
/** Making room for many kinds at once keeps the cost per line constant. */
const ROOM = 50;
/** What is left out counts as one kind, so that a flood which only one build has is a new message too. */
const OTHERS = 'messages of too many kinds';

interface Counted extends LogMessage {
  count: number;
  readonly members: string[];
}

export class MessageCounts {
  readonly #kinds = new Map<string, Counted>();

  get messages(): LogMessage[] {
    return [...this.#kinds.values()];
  }

  get omitted(): number {
    return this.messages.find(({ template }) => template === OTHERS)?.count ?? 0;
  }

  add(kind: LogKind, members: readonly string[], quote: () => readonly string[], count = 1): void {
    const key = kindKey(kind);
    const known = this.#kinds.get(key);
    if (known !== undefined) {
      known.count += count;
      for (const member of members) if (!known.members.includes(member)) known.members.push(member);
      return;
    }
    this.#kinds.set(key, { ...kind, count, members: [...members], quote: quote() });
    if (this.#kinds.size > MAX_KINDS) this.#makeRoom();
  }

  /** Merges the variants of a message. If that is not enough, the first, the last and the most frequent kinds stay. */
  #makeRoom(): void {
    const variants = commonTemplates(this.messages, MIN_VARIANTS);
    for (const message of variants.keys()) this.#kinds.delete(kindKey(message));
    for (const [{ members, quote, count, ...kind }, template] of variants)
      this.add({ ...kind, template }, members, () => quote, count);
    const excess = Math.max(0, this.#kinds.size - (MAX_KINDS - ROOM));
    const rarestFirst = this.messages.slice(ROOM, -ROOM).sort((a, b) => a.count - b.count);
    const evicted = rarestFirst.slice(0, excess);
    for (const message of evicted) this.#kinds.delete(kindKey(message));
    for (const { level, members, quote, count } of evicted)
      this.add({ level, template: OTHERS }, members, () => quote, count);
  }
}
