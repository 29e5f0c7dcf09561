/**
 * What glue and adapters report about calls of a subject's API. Part of observation.ts. `call` is the id of the plan's
 * operation.
 */
export type ApiObservation =
  | {
      readonly kind: 'call';
      readonly call: number;
      readonly action: string;
      readonly peer: string;
      readonly isDisruptive: boolean;
      /** It involves no other member. */
      readonly isLocal?: boolean;
    }
  /** `rejected`: the subject refused the arguments, as documented. After `timeout`, another outcome may follow. */
  | {
      readonly kind: 'return';
      readonly call: number;
      readonly outcome: 'ok' | 'rejected' | 'error' | 'timeout';
      readonly error: string;
    }
  /** The fields of `Message` in go/hearsay/data.go. A long payload, key or value is replaced by a digest. */
  | {
      readonly kind: 'send';
      readonly call: number;
      readonly topic: string;
      readonly payloads: readonly string[];
      readonly to?: readonly string[] | undefined;
      readonly withinMs: number;
      readonly atMostOnce: boolean;
      readonly isGossip: boolean;
    }
  | { readonly kind: 'receive'; readonly topic: string; readonly payload: string }
  /** An empty value is a deletion. */
  | {
      readonly kind: 'write';
      readonly call: number;
      readonly key: string;
      readonly value: string;
      readonly withinMs: number;
    }
  | { readonly kind: 'hold'; readonly key: string; readonly value: string }
  /** The first pass or the first failure of an assertion in a process. */
  | { readonly kind: 'assert'; readonly name: string; readonly holds: boolean; readonly details?: string | undefined };
