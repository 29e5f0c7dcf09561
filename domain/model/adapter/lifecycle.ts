import type { Declared } from './core.ts';

/** How one member starts, stops and leaves. */
export interface LifecycleCapability<Settings> extends Declared<Settings, 'restartMs' | 'cannotLeave'> {
  /**
   * How long one member takes to start on a dedicated CPU core. Defaults to 0. A start fails after 70 s plus 8 times
   * this without progress, or later on a busy host.
   */
  readonly startMs?: number | undefined;
  /**
   * Starts members as fast as the CPUs allow, for systems that respond only once peers are up, as after an election.
   * By default, each member starts when the earlier ones list each other as alive, and ten or more start in waves.
   */
  readonly startsTogether?: true | undefined;
  /** The signal that begins a graceful stop. Defaults to the image's `STOPSIGNAL`, or else to `'SIGTERM'`. */
  readonly stopSignal?: 'SIGTERM' | 'SIGINT' | undefined;
  /** The signal that makes a member leave permanently. If omitted, the client's `leave()` is used. */
  readonly leaveSignal?: 'SIGTERM' | 'SIGINT' | undefined;
  /** How long a leaving member may take to exit before it is killed. Defaults to 5 s. */
  readonly leaveMs?: number | undefined;
}
