/** Applies `--binary` and `--upgrade-to` to the Go protocol of a command. */

import { createProtocolSet, type ProtocolSet } from '../../../harness/app/protocol-registry.ts';
import { needsGoError, sameBuildError } from '../../../harness/app/subjects/new-build.ts';
import { goProtocolsAmong } from '../../../harness/clusters/sim/program-environment.ts';
import type { ProtocolBuilds } from '../../../harness/subjects/protocol-sources.ts';
import { buildNameOf } from '../services/build/other-source.ts';
import { withBuilds } from '../services/other-builds.ts';

/** In the result, `sources.builds` has absolute paths and full module versions. Throws a UserError. */
export function withGoBuilds(declared: ProtocolSet, builds: ProtocolBuilds): ProtocolSet {
  const { protocols, binary, upgradeTo } = builds;
  if ((binary ?? upgradeTo) === undefined) return declared;
  const byName = withBuilds(declared.byName, builds);
  const [built] = goProtocolsAmong(protocols, byName);
  if (built === undefined) throw needsGoError(binary === undefined ? '--upgrade-to' : '--binary', binary ?? upgradeTo);
  const [old, next] = [built, built.newVersion].map((one) => one && buildNameOf(one.programSource()));
  if (upgradeTo !== undefined && old === next) throw sameBuildError(upgradeTo);
  const resolved = { protocols, binary: binary && old, upgradeTo: upgradeTo && next };
  return createProtocolSet(byName, { ...declared.sources, builds: resolved });
}
