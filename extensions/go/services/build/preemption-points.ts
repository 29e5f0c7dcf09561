/** Where Go's standard library calls go/overlay/preempt.go.in. The edits keep all line numbers. */

/** What a goroutine is about to do, or has just done. The overlay reports the index. */
export const OPERATIONS = [
  'lock',
  'locked',
  'unlocked',
  'read-lock',
  'read-locked',
  'read-unlocked',
  'send',
  'sent',
  'receive',
  'received',
  'close',
  'closed',
  'select',
  'spawned',
  'wait-group',
  'io',
] as const;
export type Operation = (typeof OPERATIONS)[number];

export type Edit = readonly [pattern: RegExp, replace: (found: string) => string];

const IMPORTS: Edit = [/^package \w+$/m, (found) => `${found}; import (simruntime "runtime"; simunsafe "unsafe")`];

/** `name` is a function of package runtime, or `Type.Method` in a file with IMPORTS. */
function points(name: string, { before, after }: { before?: Operation; after?: Operation }): Edit {
  const signature = name.replace(/(\w+)\./, '\\(\\w+ \\*$1\\) ');
  const insert = (source: string): string => {
    const receiver = /^func \((\w+)/.exec(source)?.[1];
    const [from, object] = receiver ? ['simruntime.', `uintptr(simunsafe.Pointer(${receiver}))`] : ['', '0'];
    const call = (operation: Operation | undefined): string =>
      operation ? `if ${from}SimPreempts { ${from}SimPoint(${OPERATIONS.indexOf(operation)}, ${object}) }; ` : '';
    return source.replace(/(?<=\{)$/m, call(before)).replace(/(?<=\t)return$|(?<!\treturn\n)^\}/gm, `${call(after)}$&`);
  };
  return [new RegExp(`^func ${signature}\\(.*\\{\\n[^]*?^\\}`, 'm'), insert];
}

export const PREEMPTION_POINTS: Readonly<Record<string, readonly Edit[]>> = {
  'runtime/chan.go': [
    points('chansend1', { before: 'send', after: 'sent' }),
    points('chanrecv1', { before: 'receive', after: 'received' }),
    points('chanrecv2', { before: 'receive', after: 'received' }),
    points('closechan', { before: 'close', after: 'closed' }),
    points('selectnbsend', { before: 'select' }),
    points('selectnbrecv', { before: 'select' }),
  ],
  'runtime/select.go': [points('selectgo', { before: 'select' })],
  'runtime/proc.go': [points('newproc', { after: 'spawned' })],
  'sync/mutex.go': [
    IMPORTS,
    points('Mutex.Lock', { before: 'lock', after: 'locked' }),
    points('Mutex.Unlock', { after: 'unlocked' }),
  ],
  'sync/rwmutex.go': [
    IMPORTS,
    points('RWMutex.Lock', { before: 'lock', after: 'locked' }),
    points('RWMutex.Unlock', { after: 'unlocked' }),
    points('RWMutex.RLock', { before: 'read-lock', after: 'read-locked' }),
    points('RWMutex.RUnlock', { after: 'read-unlocked' }),
  ],
  'sync/waitgroup.go': [
    IMPORTS,
    points('WaitGroup.Add', { before: 'wait-group' }),
    points('WaitGroup.Wait', { before: 'wait-group' }),
  ],
  'internal/poll/fd_mutex.go': [
    IMPORTS,
    points('FD.writeLock', { before: 'io' }),
    points('FD.readUnlock', { after: 'io' }),
  ],
  'internal/poll/fd_unix.go': [IMPORTS, points('FD.Close', { before: 'io' })],
};
