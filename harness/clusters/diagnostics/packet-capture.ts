/** `--capture`: writes each member's packets to a pcap file. They cannot be masked, so they stay outside the results. */
import { randomUUID } from 'node:crypto';
import { appendFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { NamespaceShell, RunningProgram } from '../../../nemesis/linux/shell.ts';
import { attempt } from '../../../util/attempt.ts';
import { excerpt, UnavailableError } from '../../../util/errors.ts';
import { formatInOneUnit, names, plural } from '../../../util/format.ts';
import { createNewDirectory, removeEmptyDirectories } from '../../host/directories.ts';
import { diskTemporaryDirectory } from '../../host/member-files.ts';
import SCRIPT from './capture.pl?raw' with { type: 'text' };

/** For all members together. */
const MAX_BYTES = 200e6;
/** pcap 2.4, little-endian, with microseconds, up to 256 KiB of each packet, and Ethernet headers. */
const HEADER = Buffer.from('d4c3b2a1020004000000000000000000' + '00000400' + '01000000', 'hex');

export class PacketCapture {
  readonly #directory = createNewDirectory(
    join(diskTemporaryDirectory(), `hearsay-capture-${randomUUID().slice(0, 8)}`),
  );
  readonly #maxFileBytes: number;
  /** By member: the program in its latest namespace, and the size of its file. */
  readonly #programs = new Map<string, RunningProgram>();
  readonly #sizes = new Map<string, number>();
  readonly #rotated = new Set<string>();
  #dropped = 0;

  constructor(members: number, maxBytes = MAX_BYTES) {
    this.#maxFileBytes = maxBytes / members / 2;
  }

  /** Resolves once packets are captured in the member's namespace. Rejects with an UnavailableError. */
  async open(member: string, shell: NamespaceShell): Promise<void> {
    await this.close(member);
    const program = shell.start(['perl', '-e', SCRIPT]);
    this.#programs.set(member, program);
    const ready = new Promise<undefined>((resolve) =>
      program.onLine((line) => {
        if (line === 'ready') resolve(undefined);
        else if (line.startsWith('dropped ')) this.#dropped += Number(line.slice('dropped '.length));
        // The run reports a full disk.
        else attempt(() => this.#append(member, Buffer.from(line, 'hex')));
      }),
    );
    const failure = await Promise.race([ready, program.ended]);
    if (failure !== undefined)
      throw new UnavailableError('--capture cannot start', excerpt(failure), 'install perl, or leave out --capture');
  }

  async close(member: string): Promise<void> {
    await this.#programs.get(member)?.stop();
  }

  /** Returns the path of the directory, followed by a line on what it lacks. Undefined if there was no packet. */
  async end(): Promise<string | undefined> {
    await Promise.all([...this.#programs.keys()].map((member) => this.close(member)));
    if (this.#sizes.size === 0) return void removeEmptyDirectories([this.#directory]);
    const [limit] = formatInOneUnit('bytes', [this.#maxFileBytes]);
    const remarks = [
      'The packets are not masked, and stay until you delete them.',
      this.#rotated.size > 0 &&
        `Of ${names([...this.#rotated])}, only the last two files of ${limit} are kept; NAME.earlier.pcap is the first.`,
      this.#dropped > 0 && `The capture fell behind, and lacks ${plural(this.#dropped, 'packet')}.`,
    ];
    return `${this.#directory}\n${remarks.filter(Boolean).join(' ')}\n`;
  }

  /** A failure is at the end of a run, so the limit drops the oldest packets. */
  #append(member: string, records: Buffer): void {
    const path = join(this.#directory, `${member}.pcap`);
    let size = this.#sizes.get(member) ?? 0;
    if (size > 0 && size + records.length > this.#maxFileBytes) {
      renameSync(path, join(this.#directory, `${member}.earlier.pcap`));
      this.#rotated.add(member);
      size = 0;
    }
    if (size === 0) writeFileSync(path, HEADER);
    appendFileSync(path, records);
    this.#sizes.set(member, (size || HEADER.length) + records.length);
  }
}
