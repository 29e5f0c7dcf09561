import type { Environment } from '../../../util/environment.ts';
import { samplePlan } from '../../app/options/plan-from-options.ts';
import { type LocatedBuild, locateBuild } from '../../app/subjects/build-identity.ts';
import { subjectOfRequest } from '../../app/subjects/request-subject.ts';
import type { GateSide } from '../../gates/multi-run/plan-gate.ts';
import type { Scenario } from '../../gates/suite/suite.ts';
import { resolveOptions } from '../../library/resolve-options.ts';

export interface LocatedSide extends GateSide {
  readonly build: LocatedBuild;
  /** The first member's command and environment, without the paths of the build's parts. */
  readonly command: string;
  locateAgain(): Promise<LocatedBuild>;
}

export const filesOf = ({ parts }: LocatedBuild): string[] => parts.flatMap(({ files = [] }) => files);

/** Loads a scenario's subject, and finds the files and images that it runs. Rejects with a UserError. */
export async function locateSide(options: Scenario['options'], variables?: Environment): Promise<LocatedSide> {
  const { subject: given, request, protocols } = await resolveOptions(options);
  const subject =
    variables === undefined
      ? given
      : await subjectOfRequest({ ...request, subject: { ...request.subject, variables } }, protocols);
  // An adapter's command may depend on the seed.
  const plan = await samplePlan(subject, { ...request.planning, ...(options.plan === undefined && { seed: '1' }) });
  const locateAgain = (): Promise<LocatedBuild> => locateBuild(subject, plan);
  const texts = subject.identity.inputs(plan).flatMap((input) => (input.type === 'configuration' ? input.text : []));
  return { subject, request, command: texts.join('\n'), build: await locateAgain(), locateAgain };
}
