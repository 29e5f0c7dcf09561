/** Takes the stack of a Node process through its inspector, which also works while the event loop is blocked. */
import { once } from 'node:events';
import { get } from 'node:http';
import type { Debugger } from 'node:inspector';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { WebSocket } from 'ws';
import { isRunning, readText } from '../../host/process-stat.ts';
import { withTimeout } from '../common/timeout.ts';

export type NodeStack = { readonly text: string } | { readonly why: string };

const DEFAULT_PORT = 9229;
const TIMEOUT_MS = 5000;
const RETRY_MS = 50;
const [SAMPLES, MAX_FRAMES] = [3, 40];
const IDLE = 'The event loop is idle: it waits for timers and I/O.';
const IN_NATIVE_CALL = 'main thread is blocked in native code, such as execSync or readFileSync';

/** `words` are those of NODE_OPTIONS, and then of the command line. */
export function inspectorPort(words: readonly string[]): number {
  const flags = words.join(' ').matchAll(/(?:^| )--inspect(?:-port[= ]|(?:-brk|-wait)?=)(?:\S*:)?(\d+)(?= |$)/g);
  return Number([...flags].at(-1)?.[1] ?? DEFAULT_PORT);
}

function portOf(pid: number): number {
  const wordsIn = (file: string): string[] => readText(`/proc/${pid}/${file}`)?.split('\0') ?? [];
  const options = wordsIn('environ').flatMap((entry) => /^NODE_OPTIONS=(.*)/s.exec(entry)?.[1] ?? []);
  return inspectorPort([...options, ...wordsIn('cmdline')]);
}

/** Resolves to undefined if no inspector listens. The address is the member's own loopback. */
async function inspectorUrl(port: number): Promise<string | undefined> {
  const ask = async (): Promise<string> => {
    const [response] = await once(get(`http://127.0.0.1:${port}/json/list`), 'response');
    const [{ webSocketDebuggerUrl }] = (await json(response)) as [{ webSocketDebuggerUrl: string }];
    return `ws://127.0.0.1:${port}${new URL(webSocketDebuggerUrl).pathname}`;
  };
  return port === 0
    ? undefined
    : withTimeout<string | undefined>(
        ask().catch(() => undefined),
        TIMEOUT_MS,
        undefined,
      );
}

/** Sends no signal. Resolves to undefined unless the inspector is open, as with --inspect. */
export async function openNodeStack(pid: number): Promise<NodeStack | undefined> {
  const url = await inspectorUrl(portOf(pid));
  return url === undefined ? undefined : stackAt(url);
}

/** Nothing shows from outside whether SIGUSR1 opens the inspector, or goes to a handler of the service. */
export async function signalledNodeStack(pid: number): Promise<NodeStack> {
  const port = portOf(pid);
  if (port === 0) return { why: 'Its inspector has a random port. Give --inspect-port a fixed one.' };
  process.kill(pid, 'SIGUSR1');
  for (const endMs = performance.now() + TIMEOUT_MS; performance.now() < endMs; await sleep(RETRY_MS)) {
    const url = await inspectorUrl(port);
    if (url !== undefined) return stackAt(url);
    if (!isRunning(pid)) return { why: 'It handles SIGUSR1 itself, and exited. Start it with --inspect.' };
  }
  return {
    why: `SIGUSR1 opened no inspector on port ${port}. Either its ${IN_NATIVE_CALL}, or it handles that signal itself and needs --inspect.`,
  };
}

async function stackAt(url: string): Promise<NodeStack> {
  const stacks = new Set<string>();
  let responds = false;
  const error = await withTimeout(
    sample(
      url,
      () => (responds = true),
      (stack) => stacks.add(stack),
    ).catch((error: Error) => error),
    TIMEOUT_MS,
    undefined,
  );
  // An idle process pauses where Node begins to run its next callback, if there is one.
  const own = [...stacks].filter((stack) => /\((?!node:)/.test(stack));
  if (own.length > 0) return { text: own.join('\n\n') };
  if (stacks.size > 0) return { text: IDLE };
  if (error) return { why: `Its inspector failed: ${error.message}` };
  return responds
    ? { why: 'It ran no JavaScript while it was watched, so it probably waits for timers and I/O.' }
    : { why: `Its inspector does not respond, so its ${IN_NATIVE_CALL}.` };
}

/** The process resumes when the connection closes. */
async function sample(url: string, onResponse: () => void, onStack: (stack: string) => void): Promise<undefined> {
  const socket = new WebSocket(url);
  await once(socket, 'open');
  const urls = new Map<string, string>();
  socket.on('message', (data) => {
    const { method, params } = JSON.parse(String(data));
    if (method === 'Debugger.scriptParsed') urls.set(params.scriptId, params.url.replace(/^file:\/\//, ''));
    else if (method !== undefined) socket.emit(method, params);
  });
  let id = 0;
  const call = (method: string, event: string): Promise<unknown[]> => {
    socket.send(JSON.stringify({ id: ++id, method }));
    return once(socket, event);
  };
  await call('Debugger.enable', 'message');
  onResponse();
  for (let left = SAMPLES; left > 0; left--) {
    const [{ callFrames }] = (await call('Debugger.pause', 'Debugger.paused')) as [Debugger.PausedEventDataType];
    const frames = callFrames
      .slice(0, MAX_FRAMES)
      .map(
        ({ functionName, location: { scriptId, lineNumber } }) =>
          `at ${functionName || '<anonymous>'} (${urls.get(scriptId)}:${lineNumber + 1})`,
      );
    onStack(frames.join('\n'));
    await call('Debugger.resume', 'Debugger.resumed');
    await sleep(RETRY_MS);
  }
  socket.close();
}
