/** The environment of each child process: hearsay's own, without the variables that would send the child to other files. */

export type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Select a repository or a part of one, or change what a path means to git (git(1), "Environment Variables"). Git exports them to its hooks.
 * The settings of `git -c` stay, as they do when git enters a submodule, since they may hold credentials.
 */
const GIT_REDIRECTS = new RegExp(
  `^GIT_(${[
    'DIR|COMMON_DIR|WORK_TREE|IMPLICIT_WORK_TREE|PREFIX|INTERNAL_SUPER_PREFIX|INDEX_FILE|CONFIG',
    'OBJECT_DIRECTORY|ALTERNATE_OBJECT_DIRECTORIES|QUARANTINE_PATH|SHALLOW_FILE|GRAFT_FILE',
    'NAMESPACE|REFERENCE_BACKEND|NO_REPLACE_OBJECTS|REPLACE_REF_BASE|ATTR_SOURCE',
    '(LITERAL|GLOB|NOGLOB|ICASE)_PATHSPECS|EXTERNAL_DIFF|DIFF_OPTS',
  ].join('|')})$`,
);

/** Returns the options of `spawn` or execa that give a child its environment. */
export function environmentOf(added: Environment = {}) {
  const inherited = Object.entries(process.env).filter(([name]) => !GIT_REDIRECTS.test(name));
  return { env: { ...Object.fromEntries(inherited), ...added }, extendEnv: false } as const;
}
