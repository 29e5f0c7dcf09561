import { expect, it } from 'vitest';
import { encodeLeb128, readLeb128 } from './binary.ts';
import { OPCODE } from './optimize/instructions.ts';
import { prepare } from './prepare.ts';
import { withPause } from './prepare-go.ts';

it('round-trips LEB128 numbers', () => {
  for (const value of [0, 1, 127, 128, 300, 16_384, 2 ** 31]) {
    const bytes = Uint8Array.from(encodeLeb128(value));
    expect(readLeb128(bytes, 0)).toEqual([value, bytes.length]);
  }
});

it('rejects a file that is not WebAssembly, and a module without _start', () => {
  expect(() => prepare(Buffer.from('#!/bin/sh\n'), 'a.wasm')).toThrowErrorMatchingInlineSnapshot(
    `[UserError: this is not a WebAssembly module (given: a.wasm); specify a program built for WASI]`,
  );
  const empty = Buffer.from([0, 0x61, 0x73, 0x6d, 1, 0, 0, 0]);
  expect(() => prepare(empty, 'a.wasm')).toThrowErrorMatchingInlineSnapshot(
    `[UserError: cannot start this WebAssembly module: it has no _start function (given: a.wasm); build an executable for WASI preview 1, not a library]`,
  );
});

it("finds Go's call of poll_oneoff, although an operand elsewhere has the same bytes", () => {
  const body = (...code: number[]) => Buffer.from([0, ...code, OPCODE.i32Const, 0, OPCODE.return, OPCODE.end]);
  const bodies = [body(OPCODE.i32Const, OPCODE.call, 0), body(OPCODE.call, 0)];
  expect(withPause(bodies, ['poll_oneoff'])?.map((one, index) => one === bodies[index])).toEqual([true, false]);
});
