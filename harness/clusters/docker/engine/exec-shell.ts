/**
 * Runs commands as root inside a running container with `docker exec`, and thus in the network namespace that it
 * shares.
 */

import { createInterface } from 'node:readline';
import type { PassThrough } from 'node:stream';
import type Docker from 'dockerode';
import {
  CommandError,
  CommandTimeoutError,
  type NamespaceShell,
  RUN_TIMEOUT_MS,
  type RunningProgram,
} from '../../../../nemesis/linux/shell.ts';
import { demux, reasonOf, requestWithin } from './engine.ts';

const REQUEST_TIMEOUT_MS = 60_000;
const STOP_TIMEOUT_MS = 2000;

interface ExecSession extends ReturnType<typeof demux> {
  readonly exec: Docker.Exec;
  readonly stdin: NodeJS.WritableStream & { destroy(): void };
}

export class ExecShell implements NamespaceShell {
  readonly #engine: Docker;
  readonly #container: Docker.Container;
  readonly #timeoutMs: number;

  constructor(engine: Docker, container: Docker.Container, requestTimeoutMs = REQUEST_TIMEOUT_MS) {
    this.#timeoutMs = requestTimeoutMs;
    this.#engine = engine;
    this.#container = container;
  }

  async run(command: readonly string[], stdin: string): Promise<string> {
    try {
      const execution = await this.#execute(command);
      const [stdout, stderr] = [collect(execution.stdout), collect(execution.stderr)];
      const timer = setTimeout(() => execution.stdin.destroy(), RUN_TIMEOUT_MS);
      execution.stdin.end(stdin);
      await execution.outputDone;
      clearTimeout(timer);
      const { ExitCode: code, Running: running } = await requestWithin(this.#timeoutMs, (abortSignal) =>
        execution.exec.inspect({ abortSignal }),
      );
      if (running) throw new CommandTimeoutError(command);
      if (code === 0) return stdout().trimEnd();
      throw new CommandError(command, stderr() || stdout() || `exit code ${code}`);
    } catch (error) {
      throw error instanceof CommandError ? error : new CommandError(command, reasonOf(error));
    }
  }

  start(command: readonly string[]): RunningProgram {
    const executing = this.#execute(command);
    let callback: (line: string) => void = () => undefined;
    const ended = executing.then(
      async ({ stdout, stderr, outputDone }) => {
        const stderrText = collect(stderr);
        createInterface({ input: stdout }).on('line', (line) => callback(line));
        await outputDone;
        return stderrText();
      },
      (error: unknown) => reasonOf(error),
    );
    // Serializes writes to stdin, and delays them until the exec has started.
    let writing: Promise<void> = Promise.resolve();
    const enqueue = (action: (execution: ExecSession) => void): void => {
      writing = writing.then(async () => action(await executing)).catch(() => undefined);
    };
    return {
      pid: undefined,
      write: (line) => enqueue(({ stdin }) => stdin.write(`${line}\n`)),
      onLine: (listener) => (callback = listener),
      ended,
      stop: async () => {
        enqueue(({ stdin }) => stdin.end());
        // The Engine API cannot kill an exec'd process, but hearsay's programs exit when their stdin closes.
        const timer = setTimeout(() => enqueue(({ stdin }) => stdin.destroy()), STOP_TIMEOUT_MS);
        await ended;
        clearTimeout(timer);
      },
    };
  }

  async #execute(command: readonly string[]): Promise<ExecSession> {
    const exec = await requestWithin(this.#timeoutMs, (abortSignal) =>
      this.#container.exec({
        Cmd: [...command],
        User: '0:0',
        AttachStdin: true,
        AttachStdout: true,
        AttachStderr: true,
        Tty: false,
        abortSignal,
      }),
    );
    const stream = await requestWithin(this.#timeoutMs, (abortSignal) =>
      exec.start({ hijack: true, stdin: true, abortSignal }),
    );
    return { exec, stdin: stream, ...demux(this.#engine, stream) };
  }
}

function collect(stream: PassThrough): () => string {
  let text = '';
  stream.setEncoding('utf8').on('data', (chunk: string) => (text += chunk));
  return () => text;
}
