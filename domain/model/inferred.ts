import type { output } from 'zod';
import type { Data } from '../../impl/protocol.ts';

type Immutable<T> = Data extends T ? T : { readonly [Key in keyof T]: Immutable<T[Key]> };

/** The type of what a zod schema accepts, read-only at every depth. Its fields keep the schema's doc comments. */
export type Inferred<Schema> = Immutable<output<Schema>>;
