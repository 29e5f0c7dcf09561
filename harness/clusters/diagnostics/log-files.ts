/** Appends the lines of the files that an adapter names in `logFiles` to their members' logs. */
import { appendFileSync } from 'node:fs';
import { posix } from 'node:path';
import type { RunningProgram } from '../../../nemesis/linux/shell.ts';
import { attempt } from '../../../util/attempt.ts';
import type { MemberTask } from '../common/backend.ts';

/** An inspector in the mode `follow`, and the log of each path that it follows. */
interface Follower {
  readonly program: Promise<RunningProgram>;
  readonly logs: Map<string, string>;
}

export class LogFiles {
  readonly #followers = new Map<string, Follower>();
  readonly #start: (key: string) => Promise<RunningProgram>;

  /** `start` starts an inspector that sees the files of the members that have this key. */
  constructor(start: (key: string) => Promise<RunningProgram>) {
    this.#start = start;
  }

  /** `directory` is the working directory of the task, as the inspector sees it. */
  follow({ system, log }: MemberTask, key: string, directory: string): void {
    for (const name of system?.command.logFiles ?? []) {
      const { program, logs } = this.#followers.getOrInsertComputed(key, () => this.#open(key));
      const path = posix.join(directory, name);
      logs.set(path, log);
      program.then(
        (started) => started.write(JSON.stringify(path)),
        (error: Error) => attempt(() => appendFileSync(log, `hearsay: cannot follow ${name}: ${error.message}\n`)),
      );
    }
  }

  async close(): Promise<void> {
    await Promise.allSettled([...this.#followers.values()].map(async ({ program }) => (await program).stop()));
  }

  #open(key: string): Follower {
    const logs = new Map<string, string>();
    const append = (line: string): void => {
      const [path, text]: [string, string] = JSON.parse(line);
      appendFileSync(logs.get(path) as string, text);
    };
    const program = this.#start(key).then((started) => {
      started.onLine((line) => attempt(() => append(line)));
      return started;
    });
    return { program, logs };
  }
}
