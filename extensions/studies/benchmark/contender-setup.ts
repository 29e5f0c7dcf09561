/** Determines which of the benchmark's systems can run on this machine, and why the others cannot. */

import { declarationOf } from '../../../domain/model/claims/declarations.ts';
import { clusterOf } from '../../../harness/app/cluster-registry.ts';
import type { ProtocolSet } from '../../../harness/app/protocol-registry.ts';
import { protocolSubject } from '../../../harness/app/subjects/protocols.ts';
import { resolveSystem } from '../../../harness/app/systems/real-system.ts';
import { findProgram, hasProgram, missingRequirements } from '../../../harness/clusters/requirements.ts';
import { parseSetting } from '../../../harness/plan/check-settings.ts';
import type { AnyDeclaration } from '../../../impl/protocol.ts';
import { UserError, unknownName } from '../../../util/errors.ts';
import type { ContenderSetup } from './cells.ts';
import type { Contender } from './definitions.ts';

/**
 * Returns how to run a benchmarked system, or why it cannot run here. Rejects with a UserError if its definition file
 * has an unknown name.
 */
export async function resolveSetup(contender: Contender, protocols: ProtocolSet): Promise<ContenderSetup | string> {
  const { file, system, program } = contender;
  if (system === undefined) {
    checkSettings(contender, protocolOf(contender, protocols));
    return { subject: protocolSubject(protocols), cluster: 'sim' };
  }
  const binary = program && findProgram(process.env, program);
  const subject = await resolveSystem(system, { binary }).catch((error: unknown) => {
    // The message names the `--system` flag, so reword it for the file's key.
    if (error instanceof UserError) error.message = `${file}: ${error.message.replace(/^--system/, 'system')}`;
    throw error;
  });
  checkSettings(contender, subject.only);
  if (program !== undefined && binary === undefined) return `the program ${program} is not installed`;
  const { only: adapter, defaults } = subject;
  if (!hasProgram(process.env, adapter.program))
    return `the program ${adapter.program} is not installed; ${adapter.install}`;
  const [missing] = missingRequirements(await clusterOf(defaults.cluster).requirements(process.env));
  if (missing !== undefined) return `the ${defaults.cluster} cluster requires ${missing.name}; ${missing.hint}`;
  return { subject, cluster: defaults.cluster };
}

function protocolOf({ file, protocol = '' }: Contender, { catalog }: ProtocolSet): AnyDeclaration {
  const { protocols } = catalog;
  const found = declarationOf({ protocol }, protocols);
  if (found !== undefined) return found;
  const known = protocols.map(({ name }) => name);
  throw unknownName(`${file}: unknown protocol`, protocol, known, `use one of ${known.join(', ')}`);
}

function checkSettings(contender: Contender, { settings: spec }: AnyDeclaration): void {
  const known = Object.keys(spec);
  const { settings, tuned, curve = [] } = contender;
  const groups = { settings, tuned, ...Object.fromEntries(curve.map((point, index) => [`curve[${index}]`, point])) };
  for (const [group, values = {}] of Object.entries(groups)) {
    const where = `${contender.file}: ${group}`;
    for (const [key, value] of Object.entries(values)) {
      const setting = Object.hasOwn(spec, key) ? spec[key] : undefined;
      if (setting === undefined) {
        throw unknownName(
          `${where} has an unknown setting`,
          key,
          known,
          `known settings: ${known.join(', ') || 'none'}`,
        );
      }
      parseSetting(setting, String(value), `${where}.${key}`);
    }
  }
}
