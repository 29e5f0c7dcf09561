/** The API calls of a run, and what they sent and wrote. */
import type { ApiObservation } from '../../impl/api-observation.ts';
import type { ObserveLine } from '../model/history.ts';

export type ApiLine<Kind extends ApiObservation['kind'] = ApiObservation['kind']> = Extract<
  ObserveLine,
  { kind: Kind }
>;

export interface ApiCall {
  readonly start: ApiLine<'call'>;
  /** Its first outcome. */
  end?: ApiLine<'return'>;
}

export const messageKey = (topic: string, payload: string): string => `${topic}\n${payload}`;

export class ApiLog {
  readonly calls = new Map<number, ApiCall>();
  readonly sends: ApiLine<'send'>[] = [];
  /** By `messageKey`. */
  readonly receipts = new Map<string, ApiLine<'receive'>[]>();
  /** Both by key, in order. */
  readonly writes = new Map<string, ApiLine<'write'>[]>();
  readonly holds = new Map<string, ApiLine<'hold'>[]>();
  readonly assertions: ApiLine<'assert'>[] = [];

  /** Ignores other observations. */
  add(line: ObserveLine): void {
    if (line.kind === 'call') this.calls.set(line.call, { start: line });
    else if (line.kind === 'send') this.sends.push(line);
    else if (line.kind === 'receive')
      this.receipts.getOrInsertComputed(messageKey(line.topic, line.payload), () => []).push(line);
    else if (line.kind === 'write') this.writes.getOrInsertComputed(line.key, () => []).push(line);
    else if (line.kind === 'hold') this.holds.getOrInsertComputed(line.key, () => []).push(line);
    else if (line.kind === 'assert') this.assertions.push(line);
    else if (line.kind === 'return') {
      const call = this.calls.get(line.call);
      if (call !== undefined) call.end ??= line;
    }
  }
}
