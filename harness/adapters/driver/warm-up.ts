/** Decides when a cluster without membership views has formed: a value from each member has reached all others. */
import type { DeliveryReporter } from './delivery-reporter.ts';

const ROUND_MS = 500;
/**
 * The run starts anyway this many rounds after all members accepted a value, so that lost messages are a violation and
 * no failed start.
 */
const MAX_ROUNDS = 30;

const MARK = 'warm-up-';
/** Every member publishes in each round. Large values would fill the uplinks, and their backlog would enter the run. */
export const MAX_WARM_UP_BYTES = 256;

export const isWarmUpValue = (value: unknown): boolean =>
  typeof value === 'string' && value.length <= MAX_WARM_UP_BYTES && value.includes(MARK);

type Publisher = Pick<DeliveryReporter, 'publishUnchecked' | 'hasDelivered'>;

/** Rejects if a member has accepted no value after `timeoutMs`. */
export async function warmUp(
  members: ReadonlyMap<string, Publisher>,
  prefix: string,
  timeoutMs: number,
): Promise<void> {
  const sources = [...members].map(([name, publisher]) => ({ name, publisher, values: [] as string[] }));
  const problems = new Map(sources.map(({ name }) => [name, 'no response']));
  let pending = sources;
  for (let round = 0, roundsLeft = MAX_ROUNDS; roundsLeft > 0 && pending.length > 0; round++) {
    const [problem] = problems;
    if (problem === undefined) roundsLeft--;
    else if (round * ROUND_MS >= timeoutMs) throw new Error(`${problem[0]} accepts no broadcast (${problem[1]})`);
    for (const { name, publisher, values } of pending) {
      const value = `${prefix}${MARK}${name}:${round}`;
      values.push(value);
      publisher.publishUnchecked(value).then(
        () => problems.delete(name),
        (error) => problems.has(name) && problems.set(name, error instanceof Error ? error.message : String(error)),
      );
    }
    await new Promise((resolve) => setTimeout(resolve, ROUND_MS));
    pending = pending.filter(
      ({ name, values }) =>
        problems.has(name) ||
        sources.some((other) => other.name !== name && !values.some((value) => other.publisher.hasDelivered(value))),
    );
  }
}
