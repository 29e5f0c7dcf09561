/** Unchecked index access, for callers that know that the entry exists. */
export const at = <T>(list: ArrayLike<T>, index: number): T => list[index] as T;
