/** Builds a Go service for the simulator. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { loadProgram } from '../../sandbox/load-program.ts';
import type { StartProgram } from '../../sandbox/program.ts';
import type { GoSource } from './go-source.ts';
import { serviceOverlay } from './overlay.ts';

export function buildService(source: GoSource): Uint8Array {
  const options = {
    cwd: source.package,
    encoding: 'utf8',
    env: { ...process.env, GOOS: 'wasip1', GOARCH: 'wasm' },
  } as const;
  const { files, tags } = serviceOverlay(execFileSync('go', ['env', 'GOROOT'], options).trim());
  const dir = mkdtempSync(join(tmpdir(), 'hearsay-go-'));
  try {
    const replaced = [...files].map(([path, content], index) => {
      if (content !== undefined) writeFileSync(join(dir, `${index}.go`), content);
      return [path, content === undefined ? '' : join(dir, `${index}.go`)];
    });
    if (source.glue !== undefined) replaced.push([join(source.package, 'hearsay_glue.go'), source.glue]);
    writeFileSync(join(dir, 'overlay.json'), JSON.stringify({ Replace: Object.fromEntries(replaced) }));
    const flags = ['-trimpath', '-overlay', join(dir, 'overlay.json'), '-tags', tags.join(), '-o', join(dir, 'module')];
    execFileSync('go', ['build', ...flags, '.'], options);
    return readFileSync(join(dir, 'module'));
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}

export const loadService = (source: GoSource): StartProgram => loadProgram(buildService(source), source.package);
