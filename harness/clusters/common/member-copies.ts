/**
 * What a backend does for twins, clones and stale restarts: copies a member's directory while it is stopped, and
 * connects a copy to its peers for as long as its process runs.
 */

import type { Plan } from '../../../domain/model/plan.ts';
import { type NonMember, nonMembersOf } from '../../../domain/model/plans/non-members.ts';
import { type EffectCounts, Effects } from '../../../nemesis/contract/effects.ts';
import { copyNameOf, isCopyFault, runsCopies } from '../../../nemesis/copies.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { InvariantError, UnavailableError, UserError } from '../../../util/errors.ts';
import { formatNumber } from '../../../util/format.ts';
import type { MemberTask } from './backend.ts';
import { CopyNetwork } from './copy-network.ts';
import type { FaultInjector, MemberEvents, MemberHandle } from './deployment.ts';
import type { DirectoryMethods, DirectorySize } from './directory-copy.ts';

const MIB = 1024 * 1024;
/** The member is stopped for as long as the copy takes, which is some seconds at this size. */
const LIMIT: DirectorySize = { bytes: 1024 * MIB, files: 20_000 };

export interface CopyOptions {
  readonly plan: Plan;
  /** All addresses of each member. */
  readonly addresses: ReadonlyMap<string, readonly string[]>;
  addressOf(name: string): string;
  /** Returns the operations on the host of this member, where its copies are too. */
  filesOf(member: string): DirectoryMethods;
  /** Returns the path on that host of a member's or a copy's directory. */
  directoryOf(name: string): string;
  /** Where that host keeps directories for stale restarts. */
  readonly savedDirectory: string;
}

/** Returns the members whose directories the plan copies. */
export function copiedMembersOf({ faults }: Plan): string[] {
  return [...new Set(faults.filter(isCopyFault).flatMap(({ targets }) => targets))];
}

export class MemberCopies implements FaultInjector {
  readonly network: CopyNetwork;
  readonly #options: CopyOptions;
  readonly #nonMembers: ReadonlyMap<string, NonMember>;
  readonly #effects = new Effects();
  readonly #processes = new Map<string, MemberHandle>();
  readonly #stopped = new Set<string>();
  /** By fault and member: the paths of the saved directories that have not been restored. */
  readonly #saved = new Map<string, { readonly member: string; readonly path: string }>();
  #saves = 0;
  /** By member: the last step for it or its copies, while any is unfinished. Never rejects. */
  readonly #pending = new Map<string, Promise<unknown>>();
  #failed: ((error: Error) => void) | undefined;

  constructor(options: CopyOptions) {
    const { plan, addresses } = options;
    this.#options = options;
    this.#nonMembers = new Map(nonMembersOf(plan).map((nonMember) => [nonMember.name, nonMember]));
    const members = plan.members.map(({ name }) => name);
    this.network = new CopyNetwork(members, addresses);
  }

  /** Returns undefined unless `name` is a twin or a clone. */
  originalOf(name: string): string | undefined {
    return this.#nonMembers.get(name)?.original;
  }

  /** Returns the address that a twin shares with its original, or undefined for any other process. */
  sharedAddressOf(name: string): string | undefined {
    const { kind, original = name } = this.#nonMembers.get(name) ?? {};
    return kind === 'twin' ? this.#options.addressOf(original) : undefined;
  }

  isBeingCopied(member: string): boolean {
    return this.#stopped.has(member);
  }

  /** Rejects if a directory is too large already. */
  async checkSizes(): Promise<void> {
    for (const member of copiedMembersOf(this.#options.plan)) await this.#checkSize(member);
  }

  save(member: string, fault: string): Promise<void> {
    const path = `${this.#options.savedDirectory}/${++this.#saves}`;
    this.#saved.set(`${fault} ${member}`, { member, path });
    return this.#copy(member, path);
  }

  /** Call before every start. Returns what the process and its files must wait for, if anything. */
  prepareDirectory({ member, system }: MemberTask): Promise<unknown> | undefined {
    const original = this.originalOf(member);
    if (original !== undefined) return this.#copy(original, this.#options.directoryOf(member));
    return system?.restores === undefined ? this.#pending.get(member) : this.#restore(member, system.restores);
  }

  /** Call just before a process runs. If it is a twin, its peers reach it instead of the original from then on. */
  async connect({ member: name, activeFaults = [] }: MemberTask): Promise<void> {
    const original = this.originalOf(name);
    if (original === undefined || !this.#processes.has(name)) return;
    const fault = activeFaults.filter(runsCopies).findLast((each) => copyNameOf(each, original) === name);
    if (fault === undefined) throw new InvariantError(`${name} was started without its fault`);
    const addresses = { alias: this.#options.addressOf(name), shared: this.sharedAddressOf(name) };
    await this.network.connect({ name, original, peers: fault.peers, ...addresses }, fault.id);
  }

  started(name: string, process: MemberHandle): void {
    this.#processes.set(name, process);
  }

  /** Returns events that also clean up after a copy. That comes first, since the exit may start the next process. */
  watch(name: string, events: MemberEvents): MemberEvents {
    return {
      ...events,
      ended: (...exit) => {
        this.#ended(name);
        events.ended(...exit);
      },
    };
  }

  #ended(name: string): void {
    const { filesOf, directoryOf } = this.#options;
    this.#processes.delete(name);
    const original = this.originalOf(name);
    if (original === undefined) return;
    const directory = directoryOf(name);
    this.#enqueue(original, async () => {
      await this.network.disconnect(name);
      await filesOf(original).clearDirectory(directory);
    }).catch((error: Error) => this.#failed?.(error));
  }

  handles(fault: PlannedFault): boolean {
    return runsCopies(fault);
  }

  /** The rules follow the copies' processes, not the faults. */
  async apply(): Promise<void> {}

  async restarted(): Promise<void> {}

  onFailure(failed: (error: Error) => void): void {
    this.#failed = failed;
  }

  async effects(): Promise<EffectCounts> {
    await Promise.all(this.#pending.values());
    return { ...this.#effects.take(), ...(await this.network.effects()) };
  }

  /** Call after all processes have exited. Never rejects. */
  async close(): Promise<void> {
    for (const { member, path } of this.#saved.values())
      void this.#enqueue(member, () => this.#options.filesOf(member).clearDirectory(path));
    await Promise.all(this.#pending.values());
  }

  async #checkSize(member: string): Promise<void> {
    const size = await this.#options.filesOf(member).measureDirectory(this.#options.directoryOf(member));
    if (size.bytes <= LIMIT.bytes && size.files <= LIMIT.files) return;
    const describe = ({ bytes, files }: DirectorySize): string =>
      size.bytes > LIMIT.bytes ? `${formatNumber(Math.ceil(bytes / MIB))} MiB` : `${formatNumber(files)} files`;
    const what = `the directory of ${member} is above the limit of ${describe(LIMIT)} that --byzantine can copy`;
    throw new UnavailableError(what, describe(size), 'store or preallocate less, or remove --byzantine');
  }

  #copy(member: string, to: string): Promise<void> {
    const from = this.#options.directoryOf(member);
    // A later process waits for this step.
    const process = this.#processes.get(member);
    const copy = (): Promise<void> => this.#options.filesOf(member).copyDirectory({ from, to });
    return this.#enqueue(member, async () => {
      await this.#checkSize(member);
      this.#stopped.add(member);
      await (process?.whileStopped?.(copy) ?? copy()).finally(() => this.#stopped.delete(member));
    });
  }

  #restore(member: string, fault: string): Promise<void> {
    const [files, to] = [this.#options.filesOf(member), this.#options.directoryOf(member)];
    return this.#enqueue(member, async () => {
      const from = this.#saved.get(`${fault} ${member}`)?.path;
      // A second attempt to start finds the directory restored.
      if (from === undefined) return;
      this.#effects.add({ [fault]: await files.compareDirectories({ from, to }) });
      await files.copyDirectory({ from, to });
      await files.clearDirectory(from);
      this.#saved.delete(`${fault} ${member}`);
    });
  }

  #enqueue(member: string, step: () => Promise<void>): Promise<void> {
    const done = Promise.resolve(this.#pending.get(member))
      .then(step)
      .catch((error: Error) => {
        if (error instanceof UserError) throw error;
        const hint = 'check that its files are readable, that the disk has room, and that cp is GNU cp';
        throw new UnavailableError(`cannot copy ${member} for --byzantine (${error.message})`, undefined, hint);
      });
    const settled: Promise<unknown> = Promise.allSettled([done]).then(
      () => this.#pending.get(member) === settled && this.#pending.delete(member),
    );
    this.#pending.set(member, settled);
    return done;
  }
}
