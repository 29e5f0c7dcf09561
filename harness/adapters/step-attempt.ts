/** Runs one operator step of an adapter on one member, counts its commands, and aborts it if the plan says so. */
import { completedStep, type StepOutcome } from '../../domain/model/plans/operator-steps.ts';
import type { Member, SystemStep } from '../../domain/model/system.ts';

export interface AttemptOptions {
  readonly abortAfter?: number | undefined;
  readonly isRepeat: boolean;
}

/** A step of an adapter in another process, which also runs `attemptStep` for it. */
export interface RemoteStep extends Omit<SystemStep, 'run'> {
  attempt(member: Member, options: AttemptOptions): Promise<StepOutcome>;
}

const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));

/** Never rejects. */
export async function attemptStep(
  step: SystemStep | RemoteStep,
  member: Member,
  options: AttemptOptions,
): Promise<StepOutcome> {
  if ('attempt' in step) return step.attempt(member, options).catch((error) => ({ refused: messageOf(error) }));
  const { abortAfter, isRepeat } = options;
  let commands = 0;
  const { promise: aborted, resolve: abort } = Promise.withResolvers<true>();
  const count = async <T>(send: () => Promise<T>): Promise<T> => {
    if (commands === abortAfter) {
      abort(true);
      throw new Error('the step was aborted');
    }
    const result = await send();
    commands++;
    return result;
  };
  // Commands of a step that will be aborted are sent one at a time, so that exactly `abortAfter` of them succeed.
  let queue: Promise<unknown> = Promise.resolve();
  const command = <T>(send: () => Promise<T>): Promise<T> => {
    if (abortAfter === undefined) return count(send);
    const sent = queue.then(() => count(send));
    queue = sent.catch(() => undefined);
    return sent;
  };
  try {
    const isAborted = await Promise.race([
      aborted,
      (async () => void (await step.run(member, { command, isRepeat })))(),
    ]);
    return isAborted ? { aborted: true } : completedStep(commands, abortAfter);
  } catch (error) {
    const refused = messageOf(error);
    if ((error as { readonly isRejection?: unknown } | null)?.isRejection === true)
      return { refused, response: 'rejected' };
    return commands > 0 ? { refused, response: 'accepted' } : { refused };
  }
}
