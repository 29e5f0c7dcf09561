/**
 * The environment of each child process: hearsay's own, without the variables that would send the child to other files
 * or targets.
 */

export type Environment = Readonly<Record<string, string | undefined>>;

/** Marks a process and its descendants as those of a scratch directory (scratch.ts). */
export const SCRATCH_VARIABLE = 'HEARSAY_SCRATCH';

const anyOf = (...names: string[]): RegExp => new RegExp(`^(${names.join('|')})$`);

const DROPPED_FOR_ALL = anyOf(
  // These select a repository or a part of one, or change what a path means (git(1)). Git exports them to its hooks,
  // and go, cargo and npm run git. The settings of `git -c` stay, as they do when git enters a submodule, since they
  // may hold credentials.
  'GIT_(DIR|COMMON_DIR|WORK_TREE|IMPLICIT_WORK_TREE|PREFIX|INTERNAL_SUPER_PREFIX|INDEX_FILE|CONFIG)',
  'GIT_(OBJECT_DIRECTORY|ALTERNATE_OBJECT_DIRECTORIES|QUARANTINE_PATH|SHALLOW_FILE|GRAFT_FILE)',
  'GIT_(NAMESPACE|REFERENCE_BACKEND|NO_REPLACE_OBJECTS|REPLACE_REF_BASE|ATTR_SOURCE|EXTERNAL_DIFF|DIFF_OPTS)',
  'GIT_(LITERAL|GLOB|NOGLOB|ICASE)_PATHSPECS',
  // With it, `cd service` may enter a directory of that name elsewhere.
  'CDPATH',
  // A guardian must outlive the processes that are killed with a scratch directory.
  SCRATCH_VARIABLE,
);

/** A debugger's port and coverage hooks are meant for the controller. */
const NODE = 'NODE_(OPTIONS|V8_COVERAGE)';

/** For a process in a run's network namespaces, from which no route leads to a proxy. */
export const WITHOUT_PROXY: Environment = Object.fromEntries(
  ['http_proxy', 'https_proxy', 'all_proxy', 'grpc_proxy']
    .flatMap((name) => [name, name.toUpperCase()])
    .map((name) => [name, undefined]),
);

interface Policy {
  readonly dropped?: RegExp;
  readonly set?: (inherited: Environment) => Environment;
}

/** Without it, `git status` rewrites the index. */
const KEEPS_INDEX = { GIT_OPTIONAL_LOCKS: '0' };

const POLICIES = {
  /** The user's `build`, hearsay's own commands, kubectl, whose caller pins the target, and tools such as `ip`. */
  command: {},
  /** hearsay's guardian. */
  cleaner: { dropped: anyOf(NODE) },
  git: { set: () => KEEPS_INDEX },
  // go help environment. Go runs `git status` to stamp a binary.
  go: {
    dropped: anyOf('GOOS', 'GOARCH'),
    set: ({ GOFLAGS = '' }) => ({ ...KEEPS_INDEX, GOFLAGS: goFlagsOf(GOFLAGS) }),
  },
  // With it, cargo writes the binary to another directory, and a stale one would run.
  cargo: { dropped: anyOf('CARGO_BUILD_TARGET') },
  // A container's labels name its project and files.
  compose: { dropped: anyOf('COMPOSE_(FILE|ENV_FILES|PROJECT_NAME|PROFILES)') },
  member: {
    dropped: anyOf(
      NODE,
      // The service manager of hearsay's own process (sd_notify(3), sd_listen_fds(3)).
      'NOTIFY_SOCKET|LISTEN_(FDS|PID|FDNAMES)|WATCHDOG_(PID|USEC)',
      // Tarantool and etcd would use the files of the user's own server.
      'TT_(CONFIG|LOG|PID_FILE|(WORK|MEMTX|WAL|VINYL)_DIR)|ETCD_(CONFIG_FILE|(DATA|WAL)_DIR)',
    ),
  },
} satisfies Record<string, Policy>;

/** `-mod=mod` lets Go rewrite the user's go.mod and go.sum. The other two replace the files that it reads. */
function goFlagsOf(flags: string): string {
  return flags
    .replace(/(^|\s)--?mod=mod(?=\s|$)/g, '$1-mod=readonly')
    .replace(/(^|\s)(?:(['"])--?(?:modfile|overlay)=.*?\2|--?(?:modfile|overlay)=\S*)/g, '')
    .trim();
}

/** Returns the options of `spawn` or execa that give a child its environment. `added` is passed as it is. */
export function environmentFor(
  child: keyof typeof POLICIES,
  added: Environment = {},
  inherited: Environment = process.env,
) {
  const { dropped, set }: Policy = POLICIES[child];
  const kept = Object.entries(inherited).filter(([name]) => !DROPPED_FOR_ALL.test(name) && !dropped?.test(name));
  const env: NodeJS.ProcessEnv = { ...Object.fromEntries(kept), ...set?.(inherited), ...added };
  return { env, extendEnv: false } as const;
}
