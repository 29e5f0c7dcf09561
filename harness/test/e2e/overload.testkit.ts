/** The only reason for which a test may repeat a run: the run itself measured that its processes waited for a CPU. */
import type { RunVerdict } from '../../../domain/model/verdict.ts';

type MeasuredLoad = Pick<RunVerdict, 'isOverloaded' | 'stalledMs'>;

const MAX_ATTEMPTS = 3;

/** Returns the first result that `isConclusive` or that shows no overload, or else the last. */
export async function retryIfOverloaded<Result extends MeasuredLoad>(
  run: (attempt: number) => Promise<Result>,
  isConclusive: (result: Result) => boolean = () => false,
): Promise<Result> {
  for (let attempt = 1; ; attempt++) {
    const result = await run(attempt);
    const isOverloaded = result.isOverloaded === true || result.stalledMs !== undefined;
    if (!isOverloaded || isConclusive(result) || attempt === MAX_ATTEMPTS) return result;
  }
}
