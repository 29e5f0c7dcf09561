/** Flags that select an already running cluster. */
import { textFlag } from './flags.ts';

export const ATTACH_OPTION = [
  '--attach <target>',
  'Compose PROJECT[:SERVICE,...], container names, or statefulset/NAME',
  textFlag('--attach'),
] as const;

export const CONTEXT_OPTION = [
  '--context <name>',
  'kubectl context (default: the current one, read at the start)',
  textFlag('--context'),
] as const;

export const NAMESPACE_OPTION = [
  '--namespace <name>',
  'Kubernetes namespace (default: that of the kubectl context)',
  textFlag('--namespace'),
] as const;
