/** Why requests were sent later than planned. */
export interface Lag {
  readonly by: 'adapter' | 'host' | 'hearsay';
  /** The adapter's function that blocked, or the function of Node in which it did. Undefined if unknown. */
  readonly call?: string | undefined;
}

export function describeLag({ by, call }: Lag): { readonly cause: string; readonly advice: string } {
  if (by === 'adapter') {
    const who = call === undefined ? 'a synchronous call in the adapter' : `the adapter's ${call}()`;
    return { cause: `${who} blocked hearsay`, advice: 'make that call asynchronous' };
  }
  const advice = by === 'host' ? 'repeat the run' : 'lower the rate, or use an idle machine';
  return { cause: 'hearsay lagged behind the plan', advice };
}
