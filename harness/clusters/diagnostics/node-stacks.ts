/** Takes the stack of a Node process through its inspector, which also works while the event loop is blocked. */
import { once } from 'node:events';
import { get } from 'node:http';
import type { Debugger } from 'node:inspector';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { WebSocket } from 'ws';
import { withTimeout } from '../common/timeout.ts';

/** Where SIGUSR1 opens the inspector. The address is the member's own loopback. */
const TARGETS = 'http://127.0.0.1:9229/json/list';
const TIMEOUT_MS = 5000;
const RETRY_MS = 50;
const [SAMPLES, MAX_FRAMES] = [3, 40];

export async function nodeStacks(pid: number): Promise<string> {
  const stacks = new Set<string>();
  const problem = await withTimeout(
    sample(pid, (stack) => stacks.add(stack)).then(
      () => '',
      (error: Error) => `The inspector failed: ${error.message}`,
    ),
    TIMEOUT_MS,
    'It ran no JavaScript while it was watched, or its inspector did not open on port 9229.',
  );
  if (stacks.size === 0) return problem;
  // An idle process pauses where Node begins to run its next callback.
  const own = [...stacks].filter((stack) => /\((?!node:)/.test(stack));
  return own.length === 0 ? 'The event loop is idle: it waits for timers and I/O.' : own.join('\n\n');
}

async function inspectorUrl(): Promise<string> {
  for (let tries = TIMEOUT_MS / RETRY_MS; ; tries--) {
    try {
      const [response] = await once(get(TARGETS), 'response');
      const [{ webSocketDebuggerUrl }] = (await json(response)) as [{ webSocketDebuggerUrl: string }];
      return `ws://127.0.0.1:9229${new URL(webSocketDebuggerUrl).pathname}`;
    } catch (error) {
      if (tries === 0) throw error;
      await sleep(RETRY_MS);
    }
  }
}

/** The process resumes when the connection closes. */
async function sample(pid: number, onStack: (stack: string) => void): Promise<void> {
  process.kill(pid, 'SIGUSR1');
  const socket = new WebSocket(await inspectorUrl());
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
