/** Variables that name files of the working tree would make the other revision build or run the new code. */
import { existsSync, realpathSync } from 'node:fs';
import { devNull } from 'node:os';
import { delimiter, isAbsolute } from 'node:path';
import type { Environment } from '../../util/environment.ts';
import { inOldTree, isInside, type Trees } from './trees.ts';

/** The user's own directories, which may lie in a repository. hearsay copies what `go install` writes. */
const UNCHANGED = /^(HOME|TMPDIR|XDG_\w+|GOBIN|GIT_\w+|DOCKER_\w+|KUBECONFIG)$/;
/** Files through which a step of GitHub Actions sets what later steps see. */
const STEP_FILES = /^GITHUB_(ENV|PATH|OUTPUT|STATE|STEP_SUMMARY)$/;

/** Replaces each path in a value, or in a list such as PATH, by its counterpart in the checkout, if there is one. */
function redirected(value: string, trees: Trees): string {
  const redirect = (path: string): string => {
    const real = isAbsolute(path) && existsSync(path) && !isInside(path, trees.working) ? realpathSync(path) : path;
    const counterpart = isAbsolute(real) ? inOldTree(real, trees) : real;
    return counterpart !== real && existsSync(counterpart) ? counterpart : path;
  };
  return value.split(delimiter).map(redirect).join(delimiter);
}

/** Returns the variables that the other revision's build gets in place of the inherited ones. */
export function oldBuildVariables(trees: Trees, inherited: Environment = process.env): Environment {
  const changed = Object.entries(inherited).flatMap(([name, value = '']) => {
    if (UNCHANGED.test(name)) return [];
    if (STEP_FILES.test(name)) return [[name, devNull]];
    // The build creates this directory, so it has no counterpart yet.
    const own = name === 'CARGO_TARGET_DIR' && isAbsolute(value) ? inOldTree(value, trees) : redirected(value, trees);
    return own === value ? [] : [[name, own]];
  });
  return { ...Object.fromEntries(changed), ...withoutHooks(inherited) };
}

/** The settings of `git -c` override those of the clone, and the last one counts. */
function withoutHooks(inherited: Environment): Environment {
  const settings = Object.entries(inherited).filter(([name]) => /^GIT_CONFIG_(PARAMETERS|KEY_\d+)$/.test(name));
  if (!settings.some(([, value = '']) => /core\.hookspath/i.test(value))) return {};
  return { GIT_CONFIG_PARAMETERS: `${inherited.GIT_CONFIG_PARAMETERS ?? ''} 'core.hooksPath=${devNull}'`.trim() };
}

/** Where programs look for code. */
const CODE_PATHS = ['NODE_PATH', 'PYTHONPATH', 'CLASSPATH', 'RUBYLIB', 'PERL5LIB', 'LD_LIBRARY_PATH'];

/** Returns the variables that the other revision's members get in place of the inherited ones. */
export function oldMemberVariables(trees: Trees): Environment {
  // pnpm puts hearsay's own packages on NODE_PATH.
  const leadsThere = (path: string): boolean => !path.includes('node_modules') && redirected(path, trees) !== path;
  const names = CODE_PATHS.filter((name) => process.env[name]?.split(delimiter).some(leadsThere));
  return Object.fromEntries(names.map((name) => [name, redirected(process.env[name] ?? '', trees)]));
}
