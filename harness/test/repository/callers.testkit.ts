/** Who calls hearsay: a shell, a hook that real git has started, or a shell with one of git's variables. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { expect, vi } from 'vitest';
import { git, writeFiles } from '../../app/subjects/project.testkit.ts';
import type { World } from './world.testkit.ts';

const STAGE = 'echo staged > staged && git add staged';
const COMMIT = `${STAGE} && git commit --message staged && git show HEAD:staged`;
const MERGE = 'git merge --no-ff origin/side';
const APPLY = 'git stash && git am "$CONTROL/side.patch"';
const RECEIVE = 'git -C "$OTHER" push "$PWD" HEAD:refs/heads/pushed';

/** The shell command that makes git call each hook. After the hook's name may follow what else is special. */
export const HOOKS: Readonly<Record<string, string>> = {
  'pre-commit': COMMIT,
  'pre-commit of commit --all': `${STAGE} && echo all > staged && git commit --all --message all && git show HEAD:staged | grep all`,
  'pre-commit of one path': `${STAGE} && git --literal-pathspecs commit --message one staged && git show HEAD:staged`,
  'prepare-commit-msg': COMMIT,
  'commit-msg': COMMIT,
  'post-commit': COMMIT,
  'pre-merge-commit': MERGE,
  'post-merge': MERGE,
  'applypatch-msg': APPLY,
  'pre-applypatch': APPLY,
  'post-applypatch': APPLY,
  'pre-rebase': 'git rebase --autostash origin/side',
  'exec of a rebase': 'git rebase --autostash --exec "$CONTROL/wait" base',
  'post-rewrite': 'git commit --amend --no-edit',
  'post-checkout': 'git checkout -b checked-out',
  'post-index-change': STAGE,
  'reference-transaction': 'git branch created',
  'pre-auto-gc':
    'git repack --quiet && git commit --allow-empty -m pack && git repack --quiet && git -c gc.autoPackLimit=1 -c gc.autoDetach=false gc --auto',
  'pre-push': 'git push --no-recurse-submodules origin HEAD:refs/heads/pushed',
  'pre-receive': RECEIVE,
  update: RECEIVE,
  'post-receive': RECEIVE,
  'post-update': RECEIVE,
};

export const startsRebase = (hook: string): boolean => hook.includes('rebase');

export const VARIABLES = git('.', 'rev-parse', '--local-env-vars').split('\n');

/** What each variable would be for the repository at `work`. */
function settingOf(name: string, work: string): Record<string, string> {
  const path = (file: string): string => resolve(work, git(work, 'rev-parse', '--git-path', file));
  if (name === 'GIT_CONFIG_COUNT')
    return { [name]: '1', GIT_CONFIG_KEY_0: 'core.hooksPath', GIT_CONFIG_VALUE_0: path('hooks') };
  const values: Record<string, string> = {
    GIT_DIR: git(work, 'rev-parse', '--absolute-git-dir'),
    GIT_COMMON_DIR: resolve(work, git(work, 'rev-parse', '--git-common-dir')),
    GIT_WORK_TREE: work,
    GIT_INDEX_FILE: path('index'),
    GIT_OBJECT_DIRECTORY: path('objects'),
    GIT_ALTERNATE_OBJECT_DIRECTORIES: path('objects'),
    GIT_CONFIG: path('config'),
    GIT_CONFIG_PARAMETERS: `'core.hooksPath=${path('hooks')}' 'submodule.recurse=true'`,
    GIT_SHALLOW_FILE: path('shallow'),
    GIT_GRAFT_FILE: path('info/grafts'),
    GIT_REPLACE_REF_BASE: 'refs/tags/',
    GIT_PREFIX: 'library/',
    GIT_INTERNAL_SUPER_PREFIX: 'app/',
    GIT_IMPLICIT_WORK_TREE: '0',
  };
  return { [name]: values[name] ?? '1' };
}

export type Caller =
  | { readonly type: 'shell' }
  | { readonly type: 'hook'; readonly hook: string }
  | { readonly type: 'variable'; readonly name: string; readonly of: 'work' | 'other' };

/** Stores its environment, and holds git until the test lets it go. */
const WAIT = `#!/bin/sh
mkdir "$CONTROL/entered" 2> /dev/null || exit 0
env -0 > "$CONTROL/partial" && mv "$CONTROL/partial" "$CONTROL/environment"
while [ -d "$CONTROL" ] && [ ! -e "$CONTROL/released" ]; do sleep 0.05; done
`;

/**
 * Calls `use` with the caller's environment, in a hook while git waits for that. Each hook that fires changes a file of
 * the world.
 */
export async function asCaller(caller: Caller, world: World, use: (environment: NodeJS.ProcessEnv) => Promise<void>) {
  const { work, home, control, environment } = world;
  const hooks = resolve(work, git(work, 'rev-parse', '--git-path', 'hooks'));
  const hookOf = (name: string): string => name.replace(/ .*/, '');
  const active = caller.type === 'hook' ? hookOf(caller.hook) : undefined;
  const scriptOf = (name: string): string =>
    `#!/bin/sh\necho ${name} >> '${home}/fired'\n${name === active ? 'exec "$CONTROL/wait"\n' : ''}`;
  writeFiles(control, { wait: WAIT });
  writeFiles(hooks, Object.fromEntries(Object.keys(HOOKS).map((name) => [hookOf(name), scriptOf(hookOf(name))])));
  if (caller.type === 'shell') return use(environment);
  if (caller.type === 'variable') return use({ ...environment, ...settingOf(caller.name, world[caller.of]) });
  const env = { ...environment, OTHER: world.other };
  const command = execa('sh', ['-c', HOOKS[caller.hook] ?? ''], {
    cwd: work,
    env,
    extendEnv: false,
    reject: false,
    stdin: 'ignore',
  });
  try {
    const entered = vi.waitUntil(() => existsSync(join(control, 'environment')), { timeout: 60_000 });
    await Promise.race([entered, command.then(({ stderr }) => Promise.reject(new Error(`no hook ran: ${stderr}`)))]);
    const entries = readFileSync(join(control, 'environment'), 'utf8').split('\0').filter(Boolean);
    await use(Object.fromEntries(entries.map((entry) => entry.split(/=(.*)/s))));
  } finally {
    writeFileSync(join(control, 'released'), '');
    await command;
  }
  expect(await command).toMatchObject({ exitCode: 0 });
}
