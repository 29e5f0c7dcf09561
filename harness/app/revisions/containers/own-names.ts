/** Decides which names and ports a build must not use as they are, from what the engine has at this moment. */
import { BUILD_LABEL, type Client, list } from './client.ts';

export class OwnNames {
  readonly #client: Client;
  readonly #id: string;
  readonly #ofBuild: readonly string[];
  readonly #answers = new Map<string, string[]>();

  constructor(client: Client, id: string) {
    [this.#client, this.#id, this.#ofBuild] = [client, id, ['--filter', `label=${BUILD_LABEL}=${id}`]];
  }

  prefixed(name: string): string {
    return `${this.#id}-${name}`;
  }

  container(name: string): string {
    const listing = ['ps', '--all', '--format', '{{.Names}}'];
    const isTaken = this.#ofOthers(...listing).some((names) => names.split(',').includes(name));
    return isTaken || this.#list(...listing).includes(this.prefixed(name)) ? this.prefixed(name) : name;
  }

  network(name: string): string {
    return this.has('network', this.prefixed(name)) ? this.prefixed(name) : name;
  }

  /** A second database must not open the files of one that runs. Other volumes stay shared, as caches. */
  volume(name: string): string {
    const isInUse = this.#ofOthers('ps', '--quiet', '--filter', `volume=${name}`).length > 0;
    return isInUse || this.has('volume', this.prefixed(name)) ? this.prefixed(name) : name;
  }

  has(kind: 'network' | 'volume', name: string): boolean {
    return this.#list(kind, 'ls', '--format', '{{.Name}}').includes(name);
  }

  isPortTaken(port: number): boolean {
    const published = this.#ofOthers('ps', '--format', '{{.ID}} {{.Ports}}').join();
    return [...published.matchAll(/:(\d+)(?:-(\d+))?->/g)].some(
      ([, first, last = first]) => Number(first) <= port && port <= Number(last),
    );
  }

  #ofOthers(...listing: string[]): string[] {
    return this.#list(...listing).filter((line) => !this.#list(...listing, ...this.#ofBuild).includes(line));
  }

  #list(...args: string[]): string[] {
    const lines = this.#answers.get(args.join()) ?? list(this.#client, ...args);
    this.#answers.set(args.join(), lines);
    return lines;
  }
}
