/** Installs a release from its registry, and makes the project in which a team would run hearsay on it. */
import { createHash } from 'node:crypto';
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import type { Bug, Side } from './bugs.testkit.ts';

const SERVICES = fileURLToPath(new URL('services', import.meta.url));
const DAY_MS = 86_400_000;

type Pins = readonly (readonly [module: string, version: string])[];
type Installer = (cwd: string, pins: Pins, project: string) => Promise<void>;

const goSources = (project: string): string[] =>
  readdirSync(join(SERVICES, project)).flatMap((file) => (file.endsWith('.go') ? join(project, file) : []));

const goFiles = (project: string): string[] => ['go.mod', ...goSources('shared'), ...goSources(project)];

const withGo: Installer = async (cwd, pins, project) => {
  const run = execa({ cwd, env: { CGO_ENABLED: '0' } });
  for (const file of goFiles(project)) cpSync(join(SERVICES, file), join(cwd, file));
  // A requirement is only a minimum, which another module could raise.
  for (const [name, version] of pins)
    await run`go mod edit -require=${name}@${version} -replace=${name}=${name}@${version}`;
  await run`go build -mod=mod -buildvcs=false -ldflags=-w -o service ./${project}`;
};

const withPip: Installer = async (cwd, pins) => {
  const run = execa({ cwd });
  await run`python3 -m venv --without-pip .`;
  await run`python3 -m pip --python bin/python install --only-binary :all: ${pins.map((pin) => pin.join('=='))}`;
};

/** A release gets the dependencies of its day, since newer native add-ons may need a newer Node.js. */
const withNpm: Installer = async (cwd, pins) => {
  const run = execa({ cwd });
  const published = await Promise.all(
    pins.map(async ([name, version]) =>
      Date.parse(JSON.parse((await run`npm view ${name} time --json`).stdout)[version]),
    ),
  );
  const before = new Date(Math.max(...published) + DAY_MS).toISOString();
  writeFileSync(join(cwd, 'package.json'), JSON.stringify({ dependencies: Object.fromEntries(pins) }));
  await run`npm install --before ${before} --ignore-scripts --no-audit --no-fund --prefer-offline`;
};

const INSTALLERS = { serf: withGo, raft: withGo, zenoh: withPip, hypercore: withNpm };

/** Returns the directory of the release, which is named by a digest of its versions and sources. */
export async function install(bug: Bug, side: Side, cache: string): Promise<string> {
  const pins = Object.entries({ ...bug.with, [bug.module]: bug[side] }).sort();
  const installer = INSTALLERS[bug.project];
  const digest = createHash('sha256').update(JSON.stringify(pins));
  if (installer === withGo) for (const file of goFiles(bug.project)) digest.update(readFileSync(join(SERVICES, file)));
  const directory = join(cache, digest.digest('hex').slice(0, 12));
  const marker = join(directory, 'complete');
  if (existsSync(marker)) return directory;
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { recursive: true });
  await installer(directory, pins, bug.project);
  writeFileSync(marker, '');
  return directory;
}

/** Copies the service and its adapter. The link `installed` is all that differs between two releases. */
export function writeProject(directory: string, { project }: Bug, release: string): void {
  for (const part of ['shared', project]) cpSync(join(SERVICES, part), join(directory, part), { recursive: true });
  rmSync(join(directory, 'installed'), { force: true });
  symlinkSync(release, join(directory, 'installed'));
}
