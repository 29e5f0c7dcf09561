/** Resolves a command's Kubernetes target once, so that later kubeconfig changes cannot redirect it. */
import { devNull, homedir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';
import { readText } from '../../../harness/host/process-stat.ts';
import { UnavailableError, UserError } from '../../../util/errors.ts';
import { Kubectl, KubectlError, type KubernetesTarget, runKubectl } from './kubectl.ts';

export interface TargetFlags {
  /** Defaults to kubectl's current context. */
  readonly context?: string | undefined;
  /** Defaults to the context's namespace. */
  readonly namespace?: string | undefined;
}

/** The output of `kubectl config view --minify`. */
interface Kubeconfig {
  readonly contexts: readonly [
    {
      readonly name: string;
      readonly context: { readonly cluster: string; readonly user?: string; readonly namespace?: string };
    },
  ];
  readonly clusters: readonly [{ readonly cluster: { readonly server: string; readonly 'tls-server-name'?: string } }];
}

const POD_NAMESPACE_FILE = '/var/run/secrets/kubernetes.io/serviceaccount/namespace';

function readOrEmpty(path: string): string {
  return readText(path)?.trim() ?? '';
}

/**
 * Returns the KUBERC value to use. A kuberc can change any command's defaults and make `delete` prompt, so it is
 * disabled, unless it restricts credential plugins, which is a security control.
 */
function kubercOf(environment: NodeJS.ProcessEnv): string {
  const path = resolve(environment.KUBERC || join(homedir(), '.kube', 'kuberc'));
  return readOrEmpty(path).includes('credentialPluginPolicy') ? path : 'off';
}

/** Pins the context, server and namespace. Rejects with a UserError if the context does not exist. */
export async function resolveKubectl({ context, namespace }: TargetFlags, environment = process.env): Promise<Kubectl> {
  const files = (environment.KUBECONFIG ?? '').split(delimiter).filter((file) => file !== '');
  const local = { kubeconfig: files.map((file) => resolve(file)).join(delimiter), kuberc: kubercOf(environment) };
  const contextArgs = context === undefined ? [] : [`--context=${context}`];
  const viewArgs = ['config', 'view', '--minify', '--output', 'json', ...contextArgs];
  let config: Kubeconfig;
  try {
    config = JSON.parse(await runKubectl(viewArgs, local));
  } catch (error) {
    if (!(error instanceof KubectlError)) throw error;
    const hint = 'select one with --context; kubectl config get-contexts lists them';
    if (context !== undefined) throw new UserError(`invalid --context: ${error.message}`, context, hint);
    const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port, POD_NAMESPACE: envNamespace } = environment;
    if (!host) throw new UnavailableError(`kubectl has no usable context: ${error.message}`, undefined, hint);
    // In a pod, kubectl uses the service account only if it finds no kubeconfig.
    const podNamespace = namespace ?? (envNamespace || readOrEmpty(POD_NAMESPACE_FILE) || 'default');
    return new Kubectl({ ...local, kubeconfig: devNull, server: `https://${host}:${port}`, namespace: podNamespace });
  }
  const [{ name, context: entry }] = config.contexts;
  const [{ cluster }] = config.clusters;
  return new Kubectl({
    ...local,
    context: { name, cluster: entry.cluster, user: entry.user, tlsServerName: cluster['tls-server-name'] },
    server: cluster.server,
    namespace: namespace ?? (entry.namespace || 'default'),
  });
}

/** Formats a target like `context staging, server https://198.18.0.1:6443, namespace shop`. */
export function describeTarget({ context, server, namespace }: KubernetesTarget): string {
  const identity = context === undefined ? "this pod's service account" : `context ${context.name}`;
  return `${identity}, server ${server}, namespace ${namespace}`;
}

/** Returns the flags that point another hearsay command at the same cluster. */
export const contextFlags = ({ context }: KubernetesTarget): string[] =>
  context === undefined ? [] : ['--context', context.name];
