/** A user's repositories in a temporary directory, with a project in them that `hearsay test --against` can compare. */
import { createHash } from 'node:crypto';
import { lstatSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { commit, git, writeFiles } from '../../app/subjects/project.testkit.ts';

export const LAYOUTS = ['plain', 'linked worktree', 'submodule', 'shallow', 'dirty', 'rebasing'] as const;
export type Layout = (typeof LAYOUTS)[number];

const suiteOf = (probeIntervalMs: number): string => `protocol: swim
cluster: sim
members: 4
seed: 1
build: sh build.sh
set: { swim.probeIntervalMs: ${probeIntervalMs} }
scenarios:
  crash: { kill: one }
`;

/**
 * Asks git as a release build does, and then behaves as the test says. One of its children leaves the process group.
 */
const buildOf = (side: 'old' | 'new'): string => `set -e
mkdir -p built
echo "$(git rev-parse HEAD) $(cat library/file)" > built/stamp
git ${side === 'old' ? '' : '--no-optional-locks'} status --porcelain > /dev/null
echo "${side}-stamp $(cat built/stamp)"
if [ -e "$CONTROL/${side}-fails" ]; then exit 1; fi
side=${side}
if [ $side = new ] && [ -e .git/hearsay-checkout ]; then side=copy; fi
if [ -e "$CONTROL/$side-hangs" ]; then setsid sleep 600 & echo $side-began; sleep 600; fi
`;

export interface World {
  readonly root: string;
  /** Holds all repositories. */
  readonly home: string;
  /** The working tree, on a branch whose last commit makes detection three times slower. */
  readonly work: string;
  /** A repository that has nothing to do with the project. */
  readonly other: string;
  /** Files through which the test, hooks and builds talk. */
  readonly control: string;
  readonly temporary: string;
  /** The commit of the tag `base`. */
  readonly base: string;
  readonly environment: NodeJS.ProcessEnv;
  remove(): void;
}

export function createWorld(layout: Layout): World {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'hearsay-world-')));
  const [home, control, temporary] = [join(root, 'home'), join(root, 'control'), join(root, 'tmp')];
  for (const path of [home, control, temporary]) mkdirSync(path);
  const [origin, other] = [join(home, 'origin'), join(home, 'other')];
  commit(other, { file: 'other' });
  commit(join(home, 'library'), { file: 'library' });
  commit(origin, { '.gitignore': 'built\nruns\n', notes: 'one\n' });
  git(origin, 'submodule', 'add', `file://${home}/library`, 'library');
  const base = commit(origin, { 'hearsay.yaml': suiteOf(200), 'build.sh': buildOf('old') });
  git(origin, 'tag', 'base');
  git(origin, 'checkout', '-b', 'side');
  commit(origin, { side: 'side' });
  git(origin, 'format-patch', '-1', `--output=${control}/side.patch`);
  git(origin, 'checkout', '-b', 'trunk', 'base');
  const work = workingTreeOf(layout, home, origin);
  git(work, 'submodule', 'update', '--init');
  commit(work, { 'hearsay.yaml': suiteOf(600), 'build.sh': buildOf('new') });
  if (layout === 'dirty') writeFiles(work, { notes: 'unstaged\n', untracked: 'untracked' });
  if (layout === 'rebasing') git(work, '-c', 'sequence.editor=echo break >>', 'rebase', '--interactive', 'base');
  const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('GIT_'));
  writeFiles(home, { gitconfig: '[user]\nname = test\nemail = test@example.com\n[protocol "file"]\nallow = always\n' });
  const own = {
    CONTROL: control,
    XDG_STATE_HOME: control,
    TMPDIR: temporary,
    GIT_CONFIG_GLOBAL: join(home, 'gitconfig'),
    GIT_EDITOR: 'true',
  };
  const environment = { ...Object.fromEntries(inherited), ...own };
  const remove = (): void => rmSync(root, { recursive: true, force: true, maxRetries: 5 });
  return { root, home, work, other, control, temporary, base, environment, remove };
}

function workingTreeOf(layout: Layout, home: string, origin: string): string {
  if (layout === 'submodule') {
    commit(join(home, 'super'), { file: 'super' });
    git(join(home, 'super'), 'submodule', 'add', `file://${origin}`, 'app');
    return join(home, 'super/app');
  }
  const depth = layout === 'shallow' ? ['--depth=1', '--no-single-branch'] : [];
  git(home, 'clone', ...depth, `file://${origin}`, 'app');
  if (layout === 'shallow') git(join(home, 'app'), 'fetch', '--deepen=1', 'origin', 'side');
  if (layout !== 'linked worktree') return join(home, 'app');
  git(join(home, 'app'), 'worktree', 'add', '-b', 'feature', '../feature');
  return join(home, 'feature');
}

/**
 * The mode and content of everything below `directory`, git's own files included, apart from the build's products and
 * the results.
 */
export function snapshot(directory: string): Record<string, string> {
  const names = readdirSync(directory, { recursive: true, encoding: 'utf8' });
  const entries = names
    .filter((name) => !/(^|\/)(built|runs)(\/|$)/.test(name))
    .map((name) => {
      const stats = lstatSync(join(directory, name));
      const content = stats.isFile() ? readFileSync(join(directory, name)) : '';
      return [name, `${stats.mode.toString(8)} ${createHash('sha256').update(content).digest('hex').slice(0, 12)}`];
    });
  return Object.fromEntries(entries);
}

/** The running processes whose environment has this entry, as `PID COMMAND`. */
export function processesWith(entry: string): string[] {
  return readdirSync('/proc').flatMap((pid) => {
    try {
      if (!/^\d+$/.test(pid) || !readFileSync(`/proc/${pid}/environ`, 'utf8').split('\0').includes(entry)) return [];
      return [`${pid} ${readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ')}`];
    } catch {
      return [];
    }
  });
}

export const scratchesIn = ({ temporary }: World): string[] =>
  readdirSync(temporary).filter((name) => name.startsWith('hearsay-'));
