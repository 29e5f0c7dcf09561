/** Signals the process group that `pid` leads (`detached`), which includes its descendants. */
export function signalGroup(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(-pid, signal);
  } catch {
    // The whole group has exited.
  }
}
