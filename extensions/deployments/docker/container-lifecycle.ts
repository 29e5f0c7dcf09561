/** How a Docker engine stops a container and starts it again. */
import type { Lifecycle } from '../attached/platform.ts';

/** The engine's defaults for the stop timeout, and for the interval of a health check. */
const STOP_TIMEOUT_S = 10;
const HEALTH_INTERVAL_NS = 30e9;
/** Allows for stopping and starting a container, with the placeholders that keep its address. */
const RESTART_MS = 3000;

interface ContainerConfig {
  /** Compose's `stop_grace_period`, in seconds. Negative for no limit. */
  readonly StopTimeout?: number | undefined;
  readonly Healthcheck?:
    | { readonly Test?: readonly string[] | undefined; readonly Interval?: number | undefined }
    | undefined;
}

export function lifecycleOf({
  StopTimeout: timeoutS = STOP_TIMEOUT_S,
  Healthcheck: check,
}: ContainerConfig): Lifecycle {
  const isChecked = check !== undefined && check.Test?.[0] !== 'NONE';
  return {
    graceMs: timeoutS < 0 ? Number.POSITIVE_INFINITY : timeoutS * 1000,
    overheadMs: RESTART_MS + (isChecked ? (check.Interval || HEALTH_INTERVAL_NS) / 1e6 : 0),
    keepsAddress: true,
  };
}
