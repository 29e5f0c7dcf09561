/**
 * A Go program on a reused instance behaves as on a new one, however its previous owner ended. Uses the standard
 * library only.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runInNewContext } from 'node:vm';
import { beforeAll, describe, expect, it } from 'vitest';
import { readProgram } from '../load-program.ts';
import { MemoryDisk } from '../memory-disk.ts';
import { Guest } from './guest.ts';
import { type PreparedModule, prepare } from './prepare.ts';
import type { WasmExports } from './web-assembly.ts';

const hasGo = spawnSync('go', ['version']).status === 0;

/**
 * `report` prints what depends on the runtime's state: a global, a heap address, map order, the RNG, and the memory's
 * size.
 */
const SOURCE = `package main

import (
	"bufio"
	"bytes"
	"fmt"
	"math/rand"
	"os"
	"runtime"
	"unsafe"
)

var commands int
var retained []byte

// Each of these is resumed in another way: after a panic with either kind of defer, after its stack grew, and inside loops.
func openCoded(pointer *int) (result int) {
	defer func() { recover(); result = 1 }()
	return *pointer
}

func inLoop(list []int) (result int) {
	for i := 0; i < 2; i++ {
		defer func() { recover(); result++ }()
	}
	return list[3]
}

func nested(depth int) (sum int) {
	for i := 0; i < 3; i++ {
		for j := 0; j <= i; j++ {
			runtime.Gosched()
			sum += j
		}
		if i == 1 && depth > 1 {
			sum += nested(depth - 1)
		}
	}
	return sum
}

func main() {
	for input := bufio.NewScanner(os.Stdin); input.Scan(); commands++ {
		switch input.Text() {
		case "report":
			keys := ""
			for key := range map[string]bool{"a": true, "b": true, "c": true, "d": true, "e": true} {
				keys += key
			}
			var stats runtime.MemStats
			runtime.ReadMemStats(&stats)
			fmt.Printf("%d %p %s %d %d\\n", commands, new([64]int), keys, rand.Int63(), stats.Sys)
		case "collect":
			retained = make([]byte, 1<<18)
			runtime.GC()
		case "grow":
			retained = make([]byte, 32<<20)
			fmt.Println("zeros:", bytes.Count(retained[31<<20:], []byte{0}))
			copy(retained[31<<20:], "used")
		case "hoard":
			retained = make([]byte, 300<<20)
		case "resume":
			fmt.Println("resumed:", openCoded(nil), inLoop(nil), nested(300))
		case "trap":
			*(*byte)(unsafe.Add(unsafe.Pointer(&commands), 1<<31)) = 1
		case "exit":
			os.Exit(2)
		case "loop":
			for {
			}
		}
	}
}
`;

describe.skipIf(!hasGo)('a reused instance of a Go program (needs go)', () => {
  let prepared: PreparedModule;
  let expected: string;

  function start(onWrite?: () => void) {
    let instance: WasmExports | undefined;
    let output = '';
    const acquire: PreparedModule['acquire'] = (resolve) => {
      const lease = prepared.acquire(resolve);
      instance = lease.exports;
      return lease;
    };
    const guest = new Guest(
      { ...prepared, acquire },
      {
        monotonicNs: () => 0,
        wallNs: () => 1e18,
        random: (buffer) => buffer.fill(7),
        write(_, bytes) {
          onWrite?.();
          output += Buffer.from(bytes).toString();
        },
        disk: new MemoryDisk(),
      },
    );
    /** Runs the commands, and returns all output so far. */
    const send = (...commands: string[]): string => {
      for (const command of commands) {
        guest.push(Buffer.from(`${command}\n`));
        while (guest.isDue) guest.run();
      }
      return output;
    };
    return { guest, instance, send };
  }

  const SCRIPT = ['report', 'collect', 'report', 'grow', 'report'];

  beforeAll(() => {
    const directory = mkdtempSync(join(tmpdir(), 'hearsay-guest-'));
    try {
      const file = join(directory, 'main.go');
      writeFileSync(file, SOURCE);
      prepared = prepare(readProgram(file), file);
    } finally {
      rmSync(directory, { recursive: true, force: true });
    }
    expected = start().send(...SCRIPT);
    expect(expected).toMatch(/^0 0x\w+ [a-e]{5} \d+ \d+\n2 0x.*\nzeros: 1048576\n/);
  });

  it('resumes optimized functions wherever Go does', () => {
    const { guest, send } = start();
    expect(send('resume')).toBe('resumed: 1 2 1200\n');
    guest.dispose();
  });

  it.each([
    { last: 'collect', exitReason: /^disposed$/, isReused: true },
    { last: 'trap', exitReason: /out of bounds/, isReused: true },
    { last: 'exit', exitReason: /^exit code 2$/, isReused: true },
    { last: 'grow', exitReason: /^disposed$/, isReused: true },
    { last: 'hoard', exitReason: /^disposed$/, isReused: false },
  ])('starts in the initial state after $last', ({ last, exitReason, isReused }) => {
    const previous = start();
    previous.send('report', last);
    previous.guest.dispose();
    expect(previous.guest.exitReason).toMatch(exitReason);
    const next = start();
    expect(next.instance === previous.instance).toBe(isReused);
    expect(next.send(...SCRIPT)).toBe(expected);
  });

  it('starts in the initial state after V8 has terminated an endless loop', () => {
    const previous = start();
    previous.send('report');
    const loop = (): string => previous.send('loop');
    expect(() => runInNewContext('loop()', { loop }, { timeout: 200 })).toThrow('timed out');
    previous.guest.dispose();
    expect(start().send(...SCRIPT)).toBe(expected);
  });

  it('is not handed out while it is on the stack', () => {
    let next: ReturnType<typeof start> | undefined;
    const previous = start(() => {
      previous.guest.dispose();
      next ??= start();
    });
    previous.send('report');
    expect(next?.instance === previous.instance).toBe(false);
    expect(next?.send(...SCRIPT)).toBe(expected);
  });

  it('cannot be run by its previous owner', () => {
    const previous = start();
    previous.send('report');
    previous.guest.dispose();
    const next = start();
    expect(next.instance).toBe(previous.instance);
    next.send('report');
    const memory = Buffer.from(next.instance?.memory.buffer as ArrayBuffer);
    const before = Buffer.from(memory);
    previous.guest.push(Buffer.from('report\n'));
    previous.guest.run();
    expect(memory.equals(before)).toBe(true);
    expect(next.send(...SCRIPT.slice(1))).toBe(expected);
  });
});
