/** The flags that select a real system or a program. */

import { canonicalSystemName } from '../../app/subjects/builtin-systems.ts';
import { textFlag } from './flags.ts';

const parseSystem = (text: string, earlier: string | undefined): string =>
  canonicalSystemName(textFlag('--system')(text, earlier));

export const systemOption = (help: string) => ['--system <name|file>', help, parseSystem] as const;

/** `--system` for a stored run or plan, which names a built-in system by itself. */
export const ADAPTER_OPTION = systemOption('the adapter, if the system is a custom one');

export const programOption = (help: string) => ['--program <command>', help, textFlag('--program')] as const;

export const imageOption = (help = 'run members in this container image') =>
  ['--image <name>', help, textFlag('--image')] as const;

export const BINARY_OPTION = [
  '--binary <file>',
  'run this build; in sim, a Go checkout or version, also for a Go --protocol',
  textFlag('--binary'),
] as const;

export const UPGRADE_OPTION = [
  '--upgrade-to <what>',
  'what --rollout changes: a binary, image, configuration file, protocol module or NAME=VALUE; repeatable',
  (value: string, earlier: readonly string[] = []): string[] => [...earlier, value],
] as const;

export const CONFIG_OPTION = [
  '--config <file[#key]>',
  "use the system's own configuration file, or a Kubernetes manifest with its ConfigMap",
  textFlag('--config'),
] as const;

export const STRICT_OPTION = ['--strict', 'also check properties that the system does not guarantee'] as const;
