/** Test support: a fake kubectl that returns canned responses and logs its calls. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stubProgramsDir } from '../../../harness/clusters/stub-programs.testkit.ts';
import { Kubectl } from './kubectl.ts';
import type { Pod, PodContainer } from './pods.ts';

export const testKubectl = (namespace = 'shop'): Kubectl =>
  new Kubectl({ kubeconfig: '', kuberc: 'off', server: 'https://127.0.0.1:1', namespace });

/** Shell script preamble that drops the flags before kubectl's verb. */
export const SKIP_FLAGS = '#!/bin/sh\nwhile case "$1" in --*) shift;; *) false;; esac; do :; done\n';

export interface FakeKubectl {
  /** `responses` is keyed by argument prefix. A string starting with `!` is an error; objects are printed as JSON. */
  respond(responses: Readonly<Record<string, string | object>>): void;
  /** Returns the calls since the last `respond`, each as `KUBECONFIG=... KUBERC=... ARGUMENTS`. */
  calls(): string[];
}

/** Puts a fake kubectl on the PATH. Call at the top level of a test file. */
export function fakeKubectl(): FakeKubectl {
  const dir = stubProgramsDir();
  const log = join(dir, 'calls');
  return {
    respond(responses) {
      const cases = Object.entries(responses).map(([prefix, response], index) => {
        const text = typeof response === 'string' ? response : JSON.stringify(response);
        const isError = text.startsWith('!');
        writeFileSync(join(dir, `${index}`), isError ? text.slice(1) : text);
        return `"${prefix}"*) cat '${join(dir, `${index}`)}' ${isError ? '>&2; exit 1' : ''};;`;
      });
      const logging = `#!/bin/sh\necho "KUBECONFIG=$KUBECONFIG KUBERC=$KUBERC $*" | head -n 1 >> '${log}'\n`;
      const script = `${logging}${SKIP_FLAGS}case "$*" in\n${cases.join('\n')}\n*) echo "not expected: $*" >&2; exit 1;;\nesac\n`;
      writeFileSync(join(dir, 'kubectl'), script, { mode: 0o755 });
      writeFileSync(log, '');
    },
    calls: () => readFileSync(log, 'utf8').split('\n').slice(0, -1),
  };
}

/** Builds the output of `kubectl config view --minify`. */
export function kubeconfigOf({
  name = 'staging',
  cluster = 'eu-1',
  server = 'https://127.0.0.1:1',
  namespace = '',
} = {}) {
  return {
    contexts: [{ name, context: { cluster, user: 'me', ...(namespace === '' ? {} : { namespace }) } }],
    clusters: [{ name: cluster, cluster: { server } }],
  };
}

export const STATEFULSET = {
  metadata: { name: 'redis', uid: 'set' },
  spec: { selector: { matchLabels: { app: 'redis' } } },
};

/** Builds a running pod owned by STATEFULSET. */
export function podOf(name: string, containers: readonly Partial<PodContainer>[] = [{}], spec: object = {}): Pod {
  const complete = containers.map((container) => ({ name: 'main', image: 'redis:8', ...container }));
  return {
    metadata: {
      name,
      uid: name,
      ownerReferences: [{ kind: 'StatefulSet', ...STATEFULSET.metadata, controller: true }],
    },
    spec: { nodeName: 'a', containers: complete, ...spec },
    status: {
      phase: 'Running',
      podIP: '198.18.128.4',
      containerStatuses: complete.map((container) => ({
        name: container.name,
        containerID: 'containerd://c1',
        state: { running: {} },
      })),
    },
  };
}
