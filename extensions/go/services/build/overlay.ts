/** The changes to Go's standard library, for `go build -overlay`, that put a program on the simulated kernel. */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { programPath } from '../../../../harness/host/program-path.ts';
import { UnavailableError } from '../../../../util/errors.ts';
import { type Edit, PREEMPTION_POINTS } from './preemption-points.ts';

export interface Overlay {
  /** New contents by absolute path. Undefined deletes the file. */
  readonly files: ReadonlyMap<string, string | undefined>;
  readonly tags: readonly string[];
}

/** The minor versions of Go 1 with which the conformance tests pass. A later one is tried. */
export const [OLDEST_GO, NEWEST_GO] = [22, 27];
export const GO_VERSIONS = `1.${OLDEST_GO} to 1.${NEWEST_GO}`;

/** Returns a path in hearsay's directory of Go code. */
export const goPath = (...parts: readonly string[]): string =>
  join(dirname(dirname(programPath('cli.js'))), 'go', ...parts);

/** Files of the standard library, and those in go/overlay that replace them. */
const REPLACED = {
  'runtime/hearsay_preempt.go': 'preempt',
  'net/net_fake.go': 'net',
  'os/pipe_wasm.go': 'pipe',
  'os/signal/signal_unix.go': 'signal',
  'runtime/hearsay_inspect_wasip1.go': 'inspect',
  'syscall/hearsay_wasip1.go': 'syscall',
};
const DELETED = ['net/interface_stub.go', 'net/sockopt_fake.go', 'net/tcpsockopt_stub.go'];

const bodyOf = (name: string, statement: string): Edit => [
  new RegExp(`^func ${name}\\(.*\\{\\n\\treturn .*$`, 'm'),
  (found) => found.replace(/\treturn .*/, `\t${statement}`),
];

/** The errors that Go words differently for WebAssembly. */
const LINUX_ERRORS = {
  EADDRNOTAVAIL: 'cannot assign requested address',
  EAGAIN: 'resource temporarily unavailable',
  EBADF: 'bad file descriptor',
  EHOSTUNREACH: 'no route to host',
  EIO: 'input/output error',
  ELOOP: 'too many levels of symbolic links',
};

/** The file that has `os.Executable` depends on the version of Go. */
const EXECUTABLE_FILES = ['os/executable_wasm.go', 'os/executable_procfs.go'];
const EXECUTABLE: Edit = [/^func executable\(.*\{$/m, (found) => `${found} return "/usr/local/bin/" + Args[0], nil`];

const EDITS: Readonly<Record<string, readonly Edit[]>> = {
  ...PREEMPTION_POINTS,
  'net/fd_fake.go': [
    [/^func \(fd \*netFD\) accept\(/m, (found) => found.replace('accept', 'acceptPreopened')],
    // Programs look for "write: broken pipe" in errors.
    [/(?<=SyscallName += )"fd_/g, () => '"'],
  ],
  // These would fail before they reach StartProcess, which reports the attempt, for lack of the program.
  'os/exec/exec.go': [
    [/^func \(c \*Cmd\) (Start|Std\w+Pipe)\(.*\{$/gm, (found) => `${found} syscall.StartProcess(c.Path, nil, nil);`],
    [
      /^func \(c \*Cmd\) Start\(.*$/m,
      (found) => `${found} c.Err = &Error{c.Path, errors.New("the simulator cannot start child processes")}`,
    ],
  ],
  // This call would wait for the runtime's own delivery of signals, which never runs.
  'os/signal/signal.go': [[/^\tsignalWaitUntilIdle\(\)$/m, () => '']],
  'syscall/fs_wasip1.go': [
    bodyOf('Pipe', 'fd[0] = int(simPipe()); fd[1] = fd[0] + 1; return nil'),
    bodyOf('Chown', 'return Chmod(path, 0)'),
    bodyOf('Fchown', 'return Fchmod(fd, 0)'),
  ],
  'runtime/lock_wasip1.go': [bodyOf('beforeIdle', 'return nil, simBeforeIdle()')],
  'syscall/net_wasip1.go': [bodyOf('SetsockoptInt', 'return nil')],
  'syscall/syscall_wasip1.go': [
    [/return "wasip1", nil/, () => 'name, _ := Getenv("HOSTNAME"); return name, nil'],
    [/ProcExit\(128 \+ int32\(signum\)\)/, () => 'simRaise(uint32(signum))'],
    bodyOf('StartProcess', 'return 0, 0, simStartProcess(argv0)'),
    bodyOf('Getrlimit', '*lim = Rlimit{Cur: 1 << 16, Max: 1 << 16}; return nil'),
    [
      /^type SysProcAttr struct \{/m,
      (found) => `${found} Setpgid, Setsid, Foreground bool; Pgid int; Pdeathsig Signal; Credential *Credential`,
    ],
    [/^type Rusage struct \{/m, (found) => `${found} Maxrss int64`],
  ],
  // Programs look for "connection refused" in errors, as Linux spells it.
  'syscall/tables_wasip1.go': [
    [/^\tE\w+: +"[A-Z][a-z]/gm, (line) => line.replace(/"./, (start) => start.toLowerCase())],
    ...Object.entries(LINUX_ERRORS).map(
      ([name, text]): Edit => [new RegExp(`(?<=^\\t${name}: +)".*"`, 'm'), () => `"${text}"`],
    ),
  ],
};

/**
 * For speed only, so a version of Go that they do not fit runs without them. A trial is short, and would spend a fifth
 * of its time on collecting a tiny heap and on growing stacks. Above 24 MiB of live data the heap is as large as usual;
 * GOGC and GOMEMLIMIT still apply.
 */
const TUNING: Readonly<Record<string, readonly [pattern: RegExp, replacement: string]>> = {
  'runtime/mgcpacer.go': [/(?<=c\.heapMinimum = )defaultHeapMinimum(?= \*)/, '(48 << 20)'],
  'runtime/stack.go': [/(?<=^\tstackMin = )2048$/m, '16384'],
};

/** Throws an UnavailableError if the Go in `goRoot` differs from what the overlay expects. */
export function serviceOverlay(goRoot: string): Overlay {
  const pathOf = (name: string): string => join(goRoot, 'src', name);
  const edited = (name: string, edits: readonly Edit[]): string => {
    let source = existsSync(pathOf(name)) ? readFileSync(pathOf(name), 'utf8') : '';
    for (const [pattern, replace] of edits) {
      if (source.search(pattern) < 0) {
        const what = `the simulator cannot run package ${dirname(name)} of this version of Go`;
        throw new UnavailableError(what, goRoot, `use Go ${GO_VERSIONS}`);
      }
      source = source.replace(pattern, replace);
    }
    return source;
  };
  const files = new Map<string, string | undefined>();
  for (const [name, edits] of Object.entries(EDITS)) files.set(pathOf(name), edited(name, edits));
  for (const [name, [pattern, replacement]] of Object.entries(TUNING)) {
    const source = edited(name, []);
    if (pattern.test(source)) files.set(pathOf(name), source.replace(pattern, replacement));
  }
  for (const [name, own] of Object.entries(REPLACED))
    files.set(pathOf(name), readFileSync(goPath('overlay', `${own}.go.in`), 'utf8'));
  for (const name of EXECUTABLE_FILES)
    if (existsSync(pathOf(name))) files.set(pathOf(name), edited(name, [EXECUTABLE]));
  for (const name of DELETED) files.set(pathOf(name), undefined);
  // With this tag, go-sockaddr uses its implementation for systems without a routing table.
  return { files, tags: ['nacl'] };
}
