/** Runs kubectl with the user's credentials and permissions, against a target that was resolved once (target.ts). */
import { execa } from 'execa';
import { type NamespaceShell, prefixShell, type RunningProgram } from '../../../nemesis/linux/shell.ts';
import { environmentFor } from '../../../util/environment.ts';
import { excerpt, UnavailableError } from '../../../util/errors.ts';

const CALL_TIMEOUT_MS = 60_000;
/**
 * Shell wrapper that kills its process group when stdin closes. Unlike the guardian, this works however hearsay is
 * SIGKILLed.
 */
const UNTIL_STDIN_CLOSES = 'exec 3<&0; (read -r _ <&3; kill 0) >/dev/null 2>&1 & exec "$@" </dev/null 3<&-';

/** A failed kubectl call. The message is kubectl's own, reduced to one line. */
export class KubectlError extends Error {
  override readonly name = 'KubectlError';
}

/** Translates a KubectlError that prevents a run from starting into an UnavailableError. Other errors pass through. */
export function toStartupError(error: unknown): unknown {
  if (!(error instanceof KubectlError)) return error;
  if (/connection to the server|connection refused|EOF|i\/o timeout/i.test(error.message)) {
    const hint = 'check that kubectl get pods works, then retry';
    return new UnavailableError('Kubernetes is not responding', excerpt(error.message), hint);
  }
  const namespace = /namespaces "([^"]+)" not found/.exec(error.message)?.[1];
  if (namespace !== undefined) {
    const hint = 'create it as docs/extensions/deployments.md shows';
    return new UnavailableError(`this Kubernetes cluster has no namespace ${namespace}`, undefined, hint);
  }
  const hint = 'see docs/extensions/deployments.md for the required permissions';
  return new UnavailableError(`Kubernetes denied a request: ${error.message}`, undefined, hint);
}

/** Plain data, so that it can be passed to the cleanup process. Contains no credentials. */
export interface KubernetesTarget {
  /** The value of KUBECONFIG. Empty for the default file. */
  readonly kubeconfig: string;
  /** The value of KUBERC. */
  readonly kuberc: string;
  /** Undefined if this process runs in a pod and uses its service account. */
  readonly context?: {
    readonly name: string;
    readonly cluster: string;
    readonly user?: string | undefined;
    readonly tlsServerName?: string | undefined;
  };
  readonly server: string;
  readonly namespace: string;
}

type LocalFiles = Pick<KubernetesTarget, 'kubeconfig' | 'kuberc'>;

/** KUBERNETES_MASTER would name the server where no kubeconfig does, as in a pod. */
const environmentOf = ({ kubeconfig, kuberc }: LocalFiles) => ({
  KUBECONFIG: kubeconfig,
  KUBERC: kuberc,
  KUBERNETES_MASTER: '',
});

/**
 * Returns kubectl's stdout, or rejects with a KubectlError. Passing `signal` replaces the timeout with cancellation.
 */
export async function runKubectl(args: readonly string[], files: LocalFiles, input = '', signal?: AbortSignal) {
  const { failed, stdout, stderr, code, shortMessage } = await execa('kubectl', args, {
    input,
    ...environmentFor('command', environmentOf(files)),
    reject: false,
    detached: true,
    ...(signal === undefined ? { timeout: CALL_TIMEOUT_MS } : { cancelSignal: signal }),
  });
  if (!failed) return stdout;
  if (code === 'ENOENT')
    throw new UnavailableError('kubectl is not installed', undefined, 'see kubernetes.io/docs/tasks/tools');
  throw new KubectlError(firstErrorLine(stderr || shortMessage || 'it failed without an error message'));
}

export class Kubectl {
  readonly target: KubernetesTarget;

  constructor(target: KubernetesTarget) {
    this.target = target;
  }

  /** Returns a Kubectl for another namespace of the same cluster. */
  in(namespace: string): Kubectl {
    return new Kubectl({ ...this.target, namespace });
  }

  /** Pins the server as well as the context, which a tool that fetches credentials may redefine during a run. */
  #command(kubectlArgs: readonly string[]) {
    const { context, server, namespace } = this.target;
    const pinned = context && {
      context: context.name,
      cluster: context.cluster,
      user: context.user,
      server,
      // Must be repeated, because --server resets it.
      'tls-server-name': context.tlsServerName,
    };
    const flags = Object.entries({ ...pinned, namespace }).flatMap(([name, value]) =>
      value ? `--${name}=${value}` : [],
    );
    return { file: 'kubectl', args: [...flags, ...kubectlArgs], env: environmentOf(this.target) };
  }

  run(kubectlArgs: readonly string[], input?: string, signal?: AbortSignal): Promise<string> {
    return runKubectl(this.#command(kubectlArgs).args, this.target, input, signal);
  }

  async get<T>(...kubectlArgs: readonly string[]): Promise<T> {
    return JSON.parse(await this.run(['get', ...kubectlArgs, '--output', 'json'])) as T;
  }

  async list<T>(...kubectlArgs: readonly string[]): Promise<readonly T[]> {
    return (await this.get<{ readonly items: readonly T[] }>(...kubectlArgs)).items;
  }

  /** Deletes objects without waiting for them to disappear. */
  delete(...kubectlArgs: readonly string[]): Promise<string> {
    // Older versions of kubectl support neither kuberc nor this flag.
    const noPromptFlags = this.target.kuberc === 'off' ? [] : ['--interactive=false'];
    return this.run(['delete', ...kubectlArgs, '--wait=false', ...noPromptFlags]);
  }

  /** Resolves to whether the user has this permission. kubectl signals a denial with a nonzero exit code. */
  async can(verb: string, resource: string): Promise<boolean> {
    return (await this.run(['auth', 'can-i', verb, resource]).catch(() => 'no')) === 'yes';
  }

  /**
   * Starts a long-running call, such as a watch. It exits when its stdin closes, which also happens if this process
   * dies.
   */
  stream(kubectlArgs: readonly string[]) {
    const { file, args, env } = this.#command(kubectlArgs);
    const options = {
      ...environmentFor('command', env),
      stdin: 'pipe',
      reject: false,
      buffer: { stdout: false },
      detached: true,
    } as const;
    return execa('sh', ['-c', UNTIL_STDIN_CLOSES, 'sh', file, ...args], options);
  }

  /** Attaches to the stdin and stdout of a pod's main process. */
  attach(pod: string): RunningProgram {
    return this.#shell(['attach']).start(['--stdin', '--quiet', pod]);
  }

  /** Returns a shell that runs commands in the pod with `kubectl exec`. */
  shellIn(pod: string): NamespaceShell {
    return this.#shell(['exec', '--stdin', pod, '--']);
  }

  #shell(kubectlArgs: readonly string[]): NamespaceShell {
    const { file, args, env } = this.#command(kubectlArgs);
    return prefixShell([file, ...args], env);
  }
}

/** Reduces kubectl's stderr to its first error line, without the prefix and without klog lines about retries. */
export function firstErrorLine(stderr: string): string {
  const [first = ''] = stderr.split('\n').filter((line) => line.trim() !== '' && !/^[EWI]\d{4} /.test(line));
  return first.replace(/^(error|Error from server[^:]*): /, '').trim();
}
