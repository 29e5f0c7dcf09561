/**
 * Gives a real system's processes their own host names, and makes all members' names resolve. Each process gets private
 * mount and UTS namespaces, so the host's name and files stay as they are.
 */
import { existsSync, mkdirSync, readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import SCRIPT from './host-names.sh?raw' with { type: 'text' };

const MAX_ADDRESS_LENGTH = '255.255.255.255'.length;
const UNSHARE = ['unshare', '--mount', '--uts', '--propagation', 'private', 'sh', '-c', SCRIPT];

export interface HostNamesOptions {
  /** Must last as long as the processes do. */
  readonly directory: string;
  readonly names: readonly string[];
  addressOf(name: string): string;
  readonly resolvConf: string;
}

interface Identity {
  readonly name: string;
  readonly address: string;
}

export class HostNames {
  readonly #options: HostNamesOptions;
  readonly #inherited: string;
  /** The directories with a hosts file. That of a twin or clone has its own address under its original's name. */
  readonly #directories = new Map<string, Identity | undefined>();
  #written = '';

  constructor(options: HostNamesOptions) {
    this.#options = options;
    this.#inherited = withoutNames(readIfExists('/etc/hosts'), options.names);
  }

  /** Returns the command prefix of a process. Call it at each start, which also publishes new addresses to all. */
  prefixOf(member: string, copied?: Identity): string[] {
    const name = copied?.name ?? member;
    const directory = this.#prepare(join('members', member), copied);
    // Name services other than these two would ask the host.
    const otherDatabases = readIfExists('/etc/nsswitch.conf').replace(/^\s*hosts\s*:.*$/gm, '');
    overwrite(join(directory, 'nsswitch.conf'), `${otherDatabases}\nhosts: files dns\n`);
    overwrite(join(directory, 'resolv.conf'), this.#options.resolvConf);
    overwrite(join(directory, 'hostname'), `${name}\n`);
    return [...UNSHARE, directory, name];
  }

  /** The driver gets only the hosts file: it is the name server, so a blocking lookup would wait for itself. */
  driverPrefix(): string[] {
    return [...UNSHARE, this.#prepare('driver', undefined), ''];
  }

  #prepare(subdirectory: string, copied: Identity | undefined): string {
    const directory = join(this.#options.directory, subdirectory);
    mkdirSync(directory, { recursive: true });
    this.#directories.set(directory, copied);
    const current = this.#hostsOf(undefined);
    for (const outdated of current === this.#written ? [directory] : this.#directories.keys())
      overwrite(join(outdated, 'hosts'), this.#hostsOf(this.#directories.get(outdated)));
    this.#written = current;
    return directory;
  }

  #hostsOf(copied: Identity | undefined): string {
    const { names, addressOf } = this.#options;
    // With a fixed width, a new address moves no other line under a reader.
    const lineOf = (name: string): string =>
      `${(name === copied?.name ? copied.address : addressOf(name)).padEnd(MAX_ADDRESS_LENGTH)} ${name}\n`;
    return names.map(lineOf).join('') + this.#inherited;
  }
}

const readIfExists = (file: string): string => (existsSync(file) ? readFileSync(file, 'utf8') : '');

/** A mounted file cannot be replaced, and a lookup would fail while it is empty. */
function overwrite(file: string, text: string): void {
  writeFileSync(file, text, { flag: existsSync(file) ? 'r+' : 'w' });
  truncateSync(file, Buffer.byteLength(text));
}

/** Removes names from a hosts file. A resolver would return the host's address for `n1` beside the member's. */
export function withoutNames(hosts: string, names: readonly string[]): string {
  const taken = new Set(names.map((name) => name.toLowerCase()));
  const lines = hosts.split('\n').flatMap((line) => {
    const [address, ...aliases] = line.replace(/#.*/, '').trim().split(/\s+/);
    const kept = aliases.filter((alias) => !taken.has(alias.toLowerCase()));
    return kept.length === 0 ? [] : `${address} ${kept.join(' ')}\n`;
  });
  return lines.join('');
}
