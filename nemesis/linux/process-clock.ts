/**
 * Shifts the wall clock of any running x86-64 process, including Go programs, without preloading or a restart. It
 * patches the vDSO, the code page through which programs read the time, to add an offset to the kernel's time; the page
 * is copy-on-write, so only this process is affected. Monotonic clocks are unaffected. The patch is lost on exec.
 */
import { closeSync, openSync, readFileSync, readSync, writeSync } from 'node:fs';

/**
 * Machine code to inject. It begins with the offset in ns, as a single word so that reads are never torn. The comments
 * are the GNU as source (intel_syntax) of the bytes.
 */
const CODE = Buffer.from(
  [
    '0000000000000000', //                     ahead: .quad 0
    // clock_gettime(edi: clock, rsi: time)
    'b8e4000000 0f05 85c0 752e', //            mov eax, 228; syscall; test eax, eax; jnz out
    '85ff 7405 83ff05 7525', //                test edi, edi; jz add; cmp edi, 5 (the coarse one); jne out
    '48690600ca9a3b 48034608', //              add: imul rax, [rsi], 1000000000; add rax, [rsi+8]
    '480305d2ffffff', //                       add rax, [rip+ahead]
    '31d2 b900ca9a3b 48f7f1', //               xor edx, edx; mov ecx, 1000000000; div rcx
    '488906 48895608 31c0 c3', //              mov [rsi], rax; mov [rsi+8], rdx; xor eax, eax; out: ret
    // gettimeofday(rdi: time): the same in microseconds
    '57 4883ec10 4889e6 31ff e8b7ffffff', //   push rdi; sub rsp, 16; mov rsi, rsp; xor edi, edi; call clock_gettime
    '488b442408 31d2 b9e8030000 48f7f1', //    mov rax, [rsp+8]; xor edx, edx; mov ecx, 1000; div rcx
    '488b0c24 4883c410 5f', //                 mov rcx, [rsp]; add rsp, 16; pop rdi
    '4885ff 7407 48890f 48894708', //          test rdi, rdi; jz out; mov [rdi], rcx; mov [rdi+8], rax
    '31c0 c3', //                              out: xor eax, eax; ret
    // time(rdi: seconds, or 0)
    '57 4883ec10 4889e6 31ff e881ffffff', //   push rdi; sub rsp, 16; mov rsi, rsp; xor edi, edi; call clock_gettime
    '488b0424 4883c410 5f', //                 mov rax, [rsp]; add rsp, 16; pop rdi
    '4885ff 7403 488907 c3', //                test rdi, rdi; jz out; mov [rdi], rax; out: ret
  ]
    .join('')
    .replaceAll(' ', ''),
  'hex',
);
/** Offset of each replacement function in CODE. */
const ENTRIES = { __vdso_clock_gettime: 0x08, __vdso_gettimeofday: 0x42, __vdso_time: 0x78 } as const;
const JMP_OPCODE = 0xe9;
const JUMP_BYTES = 5;
const SHT_DYNSYM = 11;

export class ProcessClock {
  readonly #pid: number;
  /** Address of the injected code in the process. */
  readonly #codeAddress: number;

  /** Patches the process's vDSO. Throws if the process does not exist or its memory is not writable. */
  constructor(pid: number) {
    if (process.arch !== 'x64') throw new Error('its machine is not x86-64');
    this.#pid = pid;
    const [from, until] = vdsoRangeOf(pid);
    const page = Buffer.alloc(until - from);
    this.#withMemory((memory) => readSync(memory, page, 0, page.length, from));
    // The trailing zeros of the page are free space.
    const used = page.findLastIndex((byte) => byte !== 0) + 1;
    const freeOffset = Math.ceil(used / 16) * 16;
    if (freeOffset + CODE.length > page.length) throw new Error("the kernel's vDSO has no room for more code");
    this.#codeAddress = from + freeOffset;
    this.#withMemory((memory) => {
      write(memory, CODE, this.#codeAddress);
      for (const [name, entry] of Object.entries(ENTRIES)) {
        const symbol = findSymbol(page, name);
        const jump = Buffer.alloc(JUMP_BYTES, JMP_OPCODE);
        jump.writeInt32LE(freeOffset + entry - (symbol + JUMP_BYTES), 1);
        write(memory, jump, from + symbol);
      }
    });
  }

  /** Sets the offset of the process's wall clock. Negative means behind. */
  set(aheadMs: number): void {
    const ahead = Buffer.alloc(8);
    ahead.writeBigInt64LE(BigInt(Math.round(aheadMs * 1e6)));
    this.#withMemory((memory) => write(memory, ahead, this.#codeAddress));
  }

  /**
   * Reads the current offset back from the process, in ms. It is the first 8 bytes of the injected code; 0 if the rest
   * is no longer there.
   */
  read(): number {
    const bytes = Buffer.alloc(CODE.length);
    this.#withMemory((memory) => readSync(memory, bytes, 0, bytes.length, this.#codeAddress));
    return bytes.subarray(8).equals(CODE.subarray(8)) ? Number(bytes.readBigInt64LE()) / 1e6 : 0;
  }

  #withMemory(use: (memory: number) => void): void {
    const memory = openSync(`/proc/${this.#pid}/mem`, 'r+');
    try {
      use(memory);
    } finally {
      closeSync(memory);
    }
  }
}

/** Sets a process's clock offset, and returns the offset that it reads back, in ms. */
export type ShiftClock = (aheadMs: number) => number | Promise<number>;

/** Patches the process at the first call, by which time it must have executed its program. */
export function clockShifterOf(pid: number): (aheadMs: number) => number {
  let clock: ProcessClock | undefined;
  return (aheadMs) => {
    clock ??= new ProcessClock(pid);
    clock.set(aheadMs);
    return clock.read();
  };
}

function write(memory: number, bytes: Buffer, at: number): void {
  writeSync(memory, bytes, 0, bytes.length, at);
}

function vdsoRangeOf(pid: number): readonly [from: number, until: number] {
  const match = /^([0-9a-f]+)-([0-9a-f]+) .*\[vdso\]$/m.exec(readFileSync(`/proc/${pid}/maps`, 'utf8'));
  if (match === null) throw new Error('the process has no vDSO');
  return [Number.parseInt(match[1] ?? '', 16), Number.parseInt(match[2] ?? '', 16)];
}

/**
 * Returns the offset of a dynamic symbol in a 64-bit ELF image. The numbers are field offsets. Header: 40 e_shoff, 58
 * e_shentsize, 60 e_shnum. Section: 4 sh_type, 24 sh_offset, 32 sh_size, 40 sh_link. Symbol (24 bytes): 8 st_value.
 */
function findSymbol(file: Buffer, name: string): number {
  const word = (at: number): number => Number(file.readBigUInt64LE(at));
  const section = (index: number): number => word(40) + index * file.readUInt16LE(58);
  const count = file.readUInt16LE(60);
  for (let index = 0; index < count; index++) {
    const table = section(index);
    if (file.readUInt32LE(table + 4) !== SHT_DYNSYM) continue;
    const stringTable = word(section(file.readUInt32LE(table + 40)) + 24);
    const end = word(table + 24) + word(table + 32);
    for (let symbol = word(table + 24); symbol < end; symbol += 24) {
      const nameOffset = stringTable + file.readUInt32LE(symbol);
      if (file.toString('latin1', nameOffset, file.indexOf(0, nameOffset)) === name) return word(symbol + 8);
    }
  }
  throw new Error(`the kernel's vDSO has no ${name}`);
}
