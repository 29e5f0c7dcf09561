/**
 * A hearsay pod with a real system's image. A shell in it reads commands, starts the member's program and reports its
 * exit status, so a killed member stays down until its planned restart and keeps its files. The shell, and thus the
 * pod, exits with the controller.
 */

import { createWriteStream, readFileSync } from 'node:fs';
import { constants } from 'node:os';
import type { MemberCommand } from '../../../domain/model/system.ts';
import type { Installation } from '../../../domain/model/systems/system-capabilities.ts';
import type { InjectionTarget } from '../../../harness/clusters/agents/injector-client.ts';
import { directoriesOf, type MemberTask } from '../../../harness/clusters/common/backend.ts';
import type { MemberEvents, MemberHandle, Signal } from '../../../harness/clusters/common/deployment.ts';
import { agentUsageReader } from '../../../harness/clusters/usage/agent-usage.ts';
import type { RunningProgram } from '../../../nemesis/linux/shell.ts';
import { UnavailableError, UserError } from '../../../util/errors.ts';
import { singleQuote } from '../../../util/shell-quote.ts';
import type { Kubectl } from './kubectl.ts';
import { type ManagedPodSpec, startPod } from './managed-pod.ts';
import type { StopSignal } from './stop-signal.ts';

/**
 * The shell's working directory. Each life (incarnation with its own state) gets a subdirectory, so one without state
 * starts empty.
 */
const STATE_DIRECTORY = '/hearsay-state';
/** Prefix that distinguishes the shell's status lines from the system's output. */
const STATUS_PREFIX = 'hearsay:';
/** The shell is the container's first process. */
const SHELL_PID = 1;

interface PodImage {
  readonly name: string;
  /** Path of the system's program. */
  readonly program: string;
  /** The utilities of `launchScript` that the image lacks. */
  readonly missing: ReadonlySet<string>;
}

export class SystemPod {
  readonly name: string;
  readonly #image: PodImage;
  readonly #shell: RunningProgram;

  static async start(
    kubectl: Kubectl,
    { programs }: Installation,
    { image, run }: { readonly image: string; readonly run: string },
  ): Promise<SystemPod> {
    const spec: ManagedPodSpec = {
      image,
      run,
      role: 'member',
      command: ['sh'],
      workingDirectory: STATE_DIRECTORY,
      isRealSystem: true,
    };
    const { name, program: shell } = await startPod(kubectl, spec);
    const program = await findProgram(shell, programs);
    if (program === '') {
      await shell.stop();
      const hint = 'use another image, or specify its executable with --binary';
      throw new UserError(`this image has no executable ${programs.join(' or ')}`, image, hint);
    }
    const missing = new Set<string>();
    for (const utility of ['mkdir', 'base64']) if ((await findProgram(shell, [utility])) === '') missing.add(utility);
    return new SystemPod(name, { name: image, program, missing }, shell);
  }

  private constructor(name: string, image: PodImage, shell: RunningProgram) {
    this.name = name;
    this.#image = image;
    this.#shell = shell;
  }

  /** Starts the member's program. The previous process must have exited. */
  start(
    { life, log, system }: MemberTask,
    events: MemberEvents,
    { injector, scope }: InjectionTarget,
    stopSignal?: StopSignal,
  ): MemberHandle {
    const command = system?.command ?? { args: [] };
    const output = createWriteStream(log, { flags: 'a' }).on('error', () => undefined);
    /** Signals the processes in the pod whose container-local pids are selected. Resolves to whether that succeeded. */
    const signalSome = async (signal: Signal | StopSignal, isSelected: (pid: number) => boolean): Promise<boolean> => {
      try {
        const all = await injector.call('processes', { scope });
        const processes = all.filter(({ innerPid }) => isSelected(innerPid));
        await injector.call('signal', { scope, processes, signal });
        return true;
      } catch {
        return false;
      }
    };
    const signalAll = (signal: Signal, except: readonly number[]) => signalSome(signal, (pid) => !except.includes(pid));
    /** Container-local pids, as reported by the shell: `program`, and `waiting` for the subshell that waits for it. */
    const pids = new Map<string, number>();
    let hasExited = false;
    const { promise: pid, resolve: found } = Promise.withResolvers<number>();
    const ended = new Promise<void>((resolve) => {
      const end = async (exitReason: string, infraError?: UnavailableError): Promise<void> => {
        if (hasExited) return;
        hasExited = true;
        const exitedAtMs = performance.now();
        found(0);
        // Kill any children that the program left behind.
        if (infraError === undefined) await signalAll('SIGKILL', [SHELL_PID]);
        await new Promise<void>((written) => output.end(written));
        events.ended(exitReason, { infraError, agoMs: performance.now() - exitedAtMs });
        resolve();
      };
      this.#shell.onLine((line) => {
        const [key, text] = parseStatusLine(line) ?? [];
        if (key === undefined) line !== '' && output.write(`${line}\n`);
        else if (key === 'ended') void end(exitReasonOf(Number(text)));
        else pids.set(key, Number(text));
        if (pids.size === 2) found(pids.get('program') ?? 0);
      });
      void this.#shell.ended.then(() => {
        const infraError = new UnavailableError("a member's pod has terminated", this.name, 'see kubectl get events');
        void end('its pod has ended', infraError);
      });
      const unusable = missingUtilityError(this.#image, command);
      if (unusable === undefined) this.#shell.write(launchScript(this.#image.program, String(life), command));
      else void end('it was not started', unusable);
    });
    void pid.then(async (programPid) => {
      const all = await injector.call('processes', { scope }).catch(() => []);
      const program = all.find(({ innerPid }) => innerPid === programPid);
      if (program === undefined) return;
      const files = { directory: `${STATE_DIRECTORY}/${life}`, countsVolumes: true };
      events.measurable?.(agentUsageReader(injector, { ...files, pid: program.pid, container: program.container }));
    });
    // Like Kubernetes, this signals only the program, which must stop its children.
    const askToStop = async (signal: Signal | StopSignal): Promise<boolean> =>
      hasExited || signalSome(signal, (inner) => inner === pids.get('program'));
    let signals: Promise<unknown> = pid;
    return {
      pid: undefined,
      ended,
      // No-op: only the driver communicates with a real system.
      send: () => undefined,
      signal: (signal) => {
        signals = signals.then(async () => {
          if (signal === 'SIGTERM' || signal === 'SIGINT') return void (await askToStop(signal));
          // Spare the subshell that waits for the program and reports its exit status.
          const isDone = hasExited || (await signalAll(signal, [SHELL_PID, pids.get('waiting') ?? SHELL_PID]));
          // Without its injector the pod is useless. Shut it down, so that nothing waits for the kill forever.
          if (!isDone && signal === 'SIGKILL') await this.end();
        });
      },
      terminate: ({ signal }) => {
        signals = signals.then(() => askToStop(signal ?? stopSignal ?? 'SIGTERM'));
      },
      async isStopped() {
        const programPid = await pid;
        const all = await injector.call('processes', { scope }).catch(() => []);
        return all.some(({ innerPid, state }) => innerPid === programPid && state === 'stopped');
      },
    };
  }

  async end(): Promise<void> {
    await this.#shell.stop();
  }
}

/**
 * Returns a shell command that prints a status line. It starts with a newline, since the system may have left a partial
 * line.
 */
const printStatus = (key: string, text: string): string => `printf '\n${STATUS_PREFIX} %s %s\n' ${key} ${text}`;

function parseStatusLine(line: string): readonly [key: string, text: string] | undefined {
  const [prefix, key, ...text] = line.split(' ');
  return prefix === STATUS_PREFIX && key !== undefined ? [key, text.join(' ')] : undefined;
}

/** Resolves to the path of the first candidate that the image has, or to an empty string. */
function findProgram(shell: RunningProgram, candidates: readonly string[]): Promise<string> {
  return new Promise((resolve) => {
    shell.onLine((line) => parseStatusLine(line) && resolve(parseStatusLine(line)?.[1] ?? ''));
    void shell.ended.then(() => resolve(''));
    const lookups = candidates.map((candidate) => `command -v ${singleQuote(candidate)}`);
    shell.write(printStatus('program', `"$(${lookups.join(' || ')})"`));
  });
}

/** Without base64, the member would start with empty files, and its failure would look like the system's. */
function missingUtilityError(image: PodImage, { files, copies }: MemberCommand): UnavailableError | undefined {
  const needed = Object.keys({ ...files, ...copies }).length > 0 ? ['mkdir', 'base64'] : ['mkdir'];
  const missing = needed.filter((utility) => image.missing.has(utility));
  if (missing.length === 0) return undefined;
  const message = `this image has no ${missing.join(' or ')}, which hearsay needs to start members in Kubernetes`;
  return new UnavailableError(message, image.name, 'use an image with BusyBox or coreutils, or --cluster docker');
}

/**
 * Returns a script that writes the member's files and starts its program in a background subshell, which reports the
 * exit.
 */
function launchScript(program: string, dir: string, command: MemberCommand): string {
  const { args, files = {}, copies = {}, environment = {} } = command;
  const contents = [
    ...Object.entries(files).map(([name, text]) => [name, Buffer.from(text)] as const),
    ...Object.entries(copies).map(([name, source]) => [name, readFileSync(source)] as const),
  ];
  const variables = Object.entries(environment).map(([name, value]) => `${name}=${singleQuote(value)}`);
  const execProgram = `${printStatus('program', '$$')}; cd "$0" && exec "$@"`;
  const argv = [dir, program, ...args.map(String)].map(singleQuote);
  return [
    // Redirect only this group: if the shell closed its own stderr, kubectl would be disconnected.
    '{',
    ...['', ...directoriesOf({ files, copies })].map(
      (subdirectory) => `mkdir -p ${singleQuote(`${dir}/${subdirectory}`)}`,
    ),
    ...contents.map(
      ([name, bytes]) =>
        `base64 -d > ${singleQuote(`${dir}/${name}`)} <<'END'\n${wrapLines(bytes.toString('base64'))}\nEND`,
    ),
    `{ ${[...variables, 'sh', '-c', singleQuote(execProgram), ...argv].join(' ')} < /dev/null; ${printStatus('ended', '$?')}; } &`,
    printStatus('waiting', '$!'),
    '} 2>&1',
  ].join('\n');
}

/** Wraps at 76 characters, because some versions of base64 reject longer lines. */
const wrapLines = (text: string): string => (text.match(/.{1,76}/g) ?? []).join('\n');

function exitReasonOf(status: number): string {
  const [signal] = Object.entries(constants.signals).find(([, number]) => number === status - 128) ?? [];
  return signal ?? `exit code ${status}`;
}
