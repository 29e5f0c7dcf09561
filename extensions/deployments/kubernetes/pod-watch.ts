/** A cache of a workload's pods, which `kubectl get --watch` keeps up to date. */
import type { Kubectl } from './kubectl.ts';
import type { Pod } from './pods.ts';
import { ReconnectingCall } from './reconnecting-call.ts';
import { type KubernetesWorkload, owns } from './workload.ts';

export class PodWatch {
  readonly #watch: ReconnectingCall;
  readonly #workload: KubernetesWorkload;
  readonly #pods = new Map<string, Pod>();
  readonly #listeners = new Set<() => void>();

  static async start(kubectl: Kubectl, workload: KubernetesWorkload): Promise<PodWatch> {
    const pods = await kubectl.list<Pod>('pods', `--selector=${workload.selector}`);
    const watch = new PodWatch(kubectl, workload);
    for (const pod of pods) watch.#update(pod);
    return watch;
  }

  private constructor(kubectl: Kubectl, workload: KubernetesWorkload) {
    this.#workload = workload;
    let text = '';
    this.#watch = new ReconnectingCall({
      kubectl,
      args: () => {
        text = '';
        return ['get', 'pods', `--selector=${workload.selector}`, '--watch', '--output', 'json'];
      },
      onLine: (line) => {
        text += line;
        if (line !== '}') return;
        const pod = JSON.parse(text) as Pod;
        text = '';
        // If the API server rejects the watch, the last object is a Status without a name.
        if (pod.metadata.name !== undefined) this.#update(pod);
      },
    });
  }

  /** A deleted pod stays cached, with its deletion timestamp, until a new pod takes its name. */
  get(name: string): Pod | undefined {
    return this.#pods.get(name);
  }

  /** Resolves as soon as the condition holds. It is evaluated immediately and after each pod update. */
  until(condition: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      const test = (): void => {
        if (!condition()) return;
        this.#listeners.delete(test);
        resolve();
      };
      this.#listeners.add(test);
      test();
    });
  }

  /** Resolves once the pod that now has this name is terminating or has a successor. */
  untilDeleted(name: string): Promise<void> {
    const { uid } = this.get(name)?.metadata ?? {};
    return this.until(() => {
      const current = this.get(name)?.metadata;
      return current?.uid !== uid || current?.deletionTimestamp !== undefined;
    });
  }

  end(): void {
    this.#watch.close();
  }

  #update(pod: Pod): void {
    const cached = this.#pods.get(pod.metadata.name);
    // Keep tracking a pod that the workload has released, since it must still be restored.
    if (!owns(this.#workload, pod) && cached?.metadata.uid !== pod.metadata.uid) return;
    this.#pods.set(pod.metadata.name, pod);
    for (const listener of this.#listeners) listener();
  }
}
