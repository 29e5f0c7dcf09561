/** Names the build that was tested. */
import {
  type Build,
  type BuildPart,
  type BuiltModule,
  isSameBuild,
  type Revision,
} from '../../domain/model/recorded/build.ts';
import { plural } from '../../util/format.ts';
import type { Tested } from './model.ts';

const MAX_PARTS_SHOWN = 3;

const short = (digest: string): string => digest.slice(0, 8);

export function partText({ kind, name, digest, module }: BuildPart): string {
  const what = module === undefined ? `${kind} ${name}` : moduleText(module);
  const leftOut = module?.leftOut === undefined ? '' : `; without ${module.leftOut.join(', ')}, which did not compile`;
  return `${what} (${digest === undefined ? 'not identified' : short(digest)}${leftOut})`;
}

function moduleText({ path, version, directory, revision }: BuiltModule): string {
  if (version !== undefined) return `${path}@${version}`;
  return `${path} from ${directory}${revision === undefined ? '' : ` at git ${revisionText(revision)}`}`;
}

const revisionText = ({ commit, changes }: Revision): string => short(commit) + (changes === undefined ? '' : '-dirty');

/** `ran` describes the conditions: `7 members, 20 s, sim; partition; loss 10 %`. */
export function testedOf(ran: string, build: Build | undefined): Tested {
  const [, ...faults] = ran.split('; ');
  return {
    faults: faults.join('; ') || undefined,
    revision: build?.revision && revisionText(build.revision),
  };
}

/** Returns `binary serf (3f2a91c0), config 77d0e1b2, git 530af0a4-dirty`. */
export function describeBuild({ parts, configuration, revision }: Build): string {
  const texts = [...new Set(parts.map(partText))];
  const hidden = texts.length - MAX_PARTS_SHOWN;
  return [
    ...texts.slice(0, MAX_PARTS_SHOWN),
    ...(hidden > 0 ? [plural(hidden, 'more part')] : []),
    `config ${short(configuration)}`,
    ...(revision === undefined || parts[0]?.module?.revision?.commit === revision.commit
      ? []
      : [`git ${revisionText(revision)}`]),
  ].join(', ');
}

/** Names the builds of a comparison. A summary may lack its build. */
export function comparedBuildLines(before: Build | undefined, after: Build | undefined): string[] {
  if (after !== undefined && isSameBuild(before, after))
    return [`both sides are the same build: ${describeBuild(after)}`];
  return Object.entries({ before, after }).flatMap(([side, build]) =>
    build === undefined ? [] : `build ${side}: ${describeBuild(build)}`,
  );
}
