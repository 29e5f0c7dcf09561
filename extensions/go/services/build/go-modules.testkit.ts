/** Go modules for tests: in a temporary directory, with their own module proxy, module cache and hearsay cache. */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, realpathSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { crc32 } from 'node:zlib';

export type Files = Readonly<Record<string, string>>;

export class GoSandbox {
  readonly root = realpathSync(mkdtempSync(join(tmpdir(), 'hearsay-go-test-')));
  /** Makes Go use only this directory's proxy. Go's build cache stays shared. */
  readonly env = {
    XDG_CACHE_HOME: join(this.root, 'cache'),
    GOCACHE: execFileSync('go', ['env', 'GOCACHE'], { encoding: 'utf8' }).trim(),
    GOMODCACHE: join(this.root, 'module-cache'),
    GOPROXY: `file://${join(this.root, 'proxy')}`,
    GOSUMDB: 'off',
    GOTOOLCHAIN: 'local',
    GOFLAGS: '-modcacherw',
  };

  /** Writes files below `name`, and returns that directory. */
  write(name: string, files: Files): string {
    for (const [file, content] of Object.entries(files)) {
      const path = join(this.root, name, file);
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, content);
    }
    return join(this.root, name);
  }

  /** Adds a module version to the proxy. */
  publish(module: string, version: string, files: Files): void {
    const directory = this.write(join('proxy', module, '@v'), {
      list: `${version}\n`,
      [`${version}.info`]: JSON.stringify({ Version: version }),
      [`${version}.mod`]: files['go.mod'] ?? `module ${module}\n`,
    });
    const entries = Object.entries(files).map(([name, text]) => [`${module}@${version}/${name}`, text] as const);
    writeFileSync(join(directory, `${version}.zip`), zip(entries));
  }

  go(directory: string, ...args: readonly string[]): void {
    execFileSync('go', args, { cwd: directory, env: { ...process.env, ...this.env }, stdio: 'pipe' });
  }

  remove(): void {
    rmSync(this.root, { recursive: true, force: true });
  }
}

/** Changes if anything below `directory` is created, removed or written to. */
export function stateOf(directory: string): string[] {
  const names = ['.', ...readdirSync(directory, { recursive: true, encoding: 'utf8' })].sort();
  return names.map((name) => `${name} ${statSync(join(directory, name)).mtimeMs}`);
}

function littleEndian(...fields: readonly (readonly [value: number, bytes: number])[]): Buffer {
  const encode = (value: number, length: number) => Array.from({ length }, (_, at) => (value / 256 ** at) & 255);
  return Buffer.from(fields.flatMap(([value, bytes]) => encode(value, bytes)));
}

/** An uncompressed ZIP archive. */
function zip(entries: readonly (readonly [name: string, text: string])[]): Buffer {
  let [body, index] = [Buffer.alloc(0), Buffer.alloc(0)];
  for (const [path, text] of entries) {
    const [name, data] = [Buffer.from(path), Buffer.from(text)];
    const header = littleEndian([20, 10], [crc32(data), 4], [data.length, 4], [data.length, 4], [name.length, 4]);
    const position = littleEndian([0, 10], [body.length, 4]);
    index = Buffer.concat([index, Buffer.from('PK\x01\x02\x14\x00'), header, position, name]);
    body = Buffer.concat([body, Buffer.from('PK\x03\x04'), header, name, data]);
  }
  const count = entries.length;
  const end = littleEndian([0, 4], [count, 2], [count, 2], [index.length, 4], [body.length, 6]);
  return Buffer.concat([body, index, Buffer.from('PK\x05\x06'), end]);
}

export const hasGo = spawnSync('go', ['version']).status === 0;

/** A main package that prints `expression`. Without the standard library it links in a fraction of a second. */
export const mainPrinting = (expression: string, ...imports: readonly string[]): string =>
  `package main\n\n${imports.map((path) => `import "${path}"\n`).join('')}\nfunc main() { println(${expression}) }\n`;

export const goMod = (module: string, ...lines: readonly string[]): string =>
  [`module ${module}`, 'go 1.22', ...lines, ''].join('\n');

/** A module whose package `name` exports `Text`. */
export const library = (name: string, text: string): Files => ({
  'go.mod': goMod(`example.test/${name}`),
  [`${name}.go`]: `package ${name}\n\nconst Text = "${text}"\n`,
});
