/**
 * Reads the lifecycle hooks of a Compose project. The engine does not know them: they are only in the files that its
 * labels name.
 */
import { readFile, stat } from 'node:fs/promises';
import { basename } from 'node:path';
import { execa } from 'execa';
import { environmentFor } from '../../../util/environment.ts';
import { COMPOSE } from './select-containers.ts';

export type Labels = Readonly<Record<string, string | undefined>>;
export type HookName = 'pre_stop' | 'post_start';

/** As `docker compose config` prints it. */
export interface Hook {
  readonly command: string[];
  readonly user?: string;
  readonly privileged?: boolean;
  readonly working_dir?: string;
  readonly environment?: Readonly<Record<string, string | null>>;
}

export type ServiceHooks = { readonly [name in HookName]?: readonly Hook[] | undefined } & {
  /** Why its hooks, if it has any, cannot be run. */
  readonly whyUnknown?: string;
};

type Services = Readonly<Record<string, ServiceHooks | undefined>>;

const TIMEOUT_MS = 60_000;
const PROGRAMS = [['docker', 'compose'], ['docker-compose']] as const;
/** Files without these keys have no hooks, so Compose need not be installed. */
const MAY_HAVE_HOOKS = /\b(pre_stop|post_start|extends|include)["']?\s*:/;

const pathsIn = (labels: Labels, key: string): string[] =>
  labels[`${COMPOSE}.project.${key}`]?.split(',').filter(Boolean) ?? [];

/** Returns the flags with which Compose created this container. */
export function projectFlagsOf(labels: Labels): string[] {
  const directory = labels[`${COMPOSE}.project.working_dir`];
  return [
    `--project-name=${labels[`${COMPOSE}.project`]}`,
    ...(directory ? [`--project-directory=${directory}`] : []),
    ...pathsIn(labels, 'config_files').map((path) => `--file=${path}`),
    ...pathsIn(labels, 'environment_file').map((path) => `--env-file=${path}`),
  ];
}

/** Lets Compose merge and interpolate the files. Its messages are never shown, since they may quote secrets. */
async function composeConfig(labels: Labels, ...flags: string[]) {
  for (const [program, ...prefix] of PROGRAMS) {
    const args = [...prefix, ...projectFlagsOf(labels), '--profile=*', 'config', '--format=json', ...flags];
    try {
      const { stdout, stderr } = await execa(program, args, {
        stdin: 'ignore',
        timeout: TIMEOUT_MS,
        ...environmentFor('compose'),
      });
      // The output is a Compose file again, in which `$$` stands for `$`.
      const services: Services = JSON.parse(stdout.replaceAll('$$', () => '$')).services ?? {};
      return { services, unset: stderr.match(/\w+(?=\\?" variable is not set)/g) ?? [] };
    } catch {
      // Try the next program.
    }
  }
  return undefined;
}

/** Returns a file's ASCII text, also if it is UTF-16, or undefined if it is no readable file. */
async function asciiOf(path: string): Promise<string | undefined> {
  const bytes = await stat(path)
    .then((stats) => (stats.isFile() ? readFile(path) : undefined))
    .catch(() => undefined);
  return bytes?.toString('latin1').replaceAll('\0', '');
}

/** Resolves to a function that returns the hooks of each service of this container's project. Never rejects. */
export async function readProjectHooks(labels: Labels): Promise<(service: string) => ServiceHooks> {
  const files = pathsIn(labels, 'config_files');
  const texts = await Promise.all(files.map(asciiOf));
  const missing = files[texts.indexOf(undefined)];
  if (missing !== undefined) return () => ({ whyUnknown: `the file ${basename(missing)} cannot be read here` });
  if (!MAY_HAVE_HOOKS.test(texts.join())) return () => ({});
  const config = await composeConfig(labels);
  const raw = config?.unset.length ? await composeConfig(labels, '--no-interpolate') : config;
  if (config === undefined || raw === undefined)
    return () => ({ whyUnknown: 'docker compose config fails, or Compose is not installed' });
  return (name) => {
    const service = config.services[name];
    if (service === undefined) return { whyUnknown: 'the service is no longer in its file' };
    // With a blank in place of a variable, a hook would be another command.
    const source = JSON.stringify([raw.services[name]?.pre_stop, raw.services[name]?.post_start]);
    const unset = config.unset.find((variable) => new RegExp(`\\$\\{?${variable}\\b`).test(source));
    if (unset !== undefined) return { whyUnknown: `the variable ${unset} is not set` };
    return { pre_stop: service.pre_stop, post_start: service.post_start };
  };
}
