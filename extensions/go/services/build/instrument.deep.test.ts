import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import {
  addCodeCoverage,
  type CodeCoverage,
  coverProfile,
  uncoveredFunctions,
} from '../../../../domain/model/systems/code-coverage.ts';
import { MemoryDisk } from '../../../sandbox/memory-disk.ts';
import type { StartProgram } from '../../../sandbox/program.ts';
import { loadService, takeCodeCoverage } from './build-service.ts';
import { GoSandbox, goMod, hasGo } from './go-modules.testkit.ts';

const LIBRARY = `package lib

import "os"

var first = Set[string]{}.Pick(os.Getenv("ORDER"))
var second = os.Setenv("ORDER", "wrong")

type Set[T any] struct{}
type hidden struct{}

func (Set[T]) Pick(value T) T { return value }
func (s *Set[T]) Clear()      {}
func (hidden) Method()        { println() }

func Sort(
	word string,
) string {
	switch {
	case word == "a" && first == "":
		return "letter"
	case len(word) > 9:
		word += "!"
		fallthrough
	default:
		if word == "1" {
			return func() string { return "digit" }()
		} else if word == "" {
			return "empty"
		}
	}
	return word
}

func Crash() { panic("seeded") }
func Wait()  { println("waits") }
`;
const MAIN = `package main

import (
	"example.test/app/lib"
	"os"
	"time"
)

func main() {
	switch os.Args[1] {
	case "crash":
		lib.Crash()
	case "wait":
		lib.Wait()
		time.Sleep(time.Hour)
	}
	print(lib.Sort(os.Args[1]))
}
`;

describe.skipIf(!hasGo)('statement coverage (needs go)', () => {
  let go: GoSandbox;
  let directory: string;
  let start: StartProgram;

  beforeAll(() => {
    go = new GoSandbox();
    for (const [name, value] of Object.entries(go.env)) vi.stubEnv(name, value);
    directory = go.write('app', {
      'go.mod': goMod('example.test/app'),
      'main.go': MAIN,
      'lib/lib.go': LIBRARY.replaceAll('\n', '\r\n'),
      'lib/unlinked.go': 'package lib\n\nfunc Unused() int { return 1 }\n',
    });
    start = loadService({ package: directory });
  }, 300_000);
  afterAll(() => {
    vi.unstubAllEnvs();
    go.remove();
  });

  /** Runs the program for a virtual second, and kills it. */
  function run(argument: string) {
    let output = '';
    let nowNs = 1e9;
    const program = start({
      monotonicNs: () => nowNs,
      wallNs: () => 1e18,
      random: (buffer) => buffer.fill(1),
      write(_, bytes) {
        output += Buffer.from(bytes).toString();
      },
      disk: new MemoryDisk(),
      process: {
        args: ['app', argument],
        environment: [],
        isReady: () => false,
        calls: () => ({ inspect_request: () => 0, preempt_enabled: () => 0 }),
      },
    });
    for (; nowNs < 2e9; nowNs = Math.max(nowNs, program.wakeAt)) program.run();
    program.dispose?.();
    const coverage = takeCodeCoverage({ package: directory }) as CodeCoverage;
    return { output, coverage, uncovered: uncoveredFunctions(coverage).map(({ name }) => name) };
  }

  it('equals that of go build -cover, over several processes', () => {
    const [binary, counters, profile] = [join(go.root, 'native'), join(go.root, 'counters'), join(go.root, 'profile')];
    mkdirSync(counters);
    go.go(directory, 'build', '-cover', '-o', binary);
    for (const word of ['a', '1']) execFileSync(binary, [word], { env: { GOCOVERDIR: counters }, stdio: 'pipe' });
    go.go(directory, 'tool', 'covdata', 'textfmt', `-i=${counters}`, `-o=${profile}`);
    const ours = coverProfile(addCodeCoverage(run('a').coverage, run('1').coverage));
    expect(ours.split('\n').sort()).toEqual(readFileSync(profile, 'utf8').split('\n').sort());
    writeFileSync(profile, ours);
    go.go(directory, 'tool', 'cover', `-func=${profile}`);
  });

  it('keeps the order in which variables are initialized', () => {
    expect(run('a').output).toBe('letter');
  });

  it('counts a process that crashed, whose panic has the true line', () => {
    const { output, uncovered } = run('crash');
    const line = LIBRARY.split('\n').findIndex((text) => text.includes('seeded')) + 1;
    expect(output).toContain(`example.test/app/lib/lib.go:${line}`);
    expect(uncovered).toEqual(['Set.Clear', 'Sort', 'Wait', 'Unused']);
  });

  it('counts a process that was killed', () => {
    expect(run('wait').uncovered).toEqual(['Set.Clear', 'Sort', 'Crash', 'Unused']);
  });
});
