/** Runs service.mjs under repeated partitions. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { TestContext } from 'vitest';
import type { RunVerdict } from '../../../../domain/model/verdict.ts';
import { createProject } from '../../../app/subjects/project.testkit.ts';
import { run } from '../../../library/client.ts';
import type { RunOptions, Step } from '../../../library/types.ts';

export const PARTITION: Step = { partition: 'one', for: '1s' };
/** The service hears a peer up to this long after the heal, and counts from then. */
export const BEAT_MS = 10;

/** `options.slo` is the text of the file. */
export async function runParts(
  context: TestContext,
  part: string,
  delays: readonly number[],
  options: RunOptions,
  declared = {},
): Promise<RunVerdict> {
  const [source, ...args] = [fileURLToPath(new URL('./adapter.mjs', import.meta.url)), part, delays, declared].map(
    (each) => JSON.stringify(each),
  );
  const root = createProject(context, {
    'adapter.mjs': `import { adapterOf } from ${source};\nexport default adapterOf(${args.join()});\n`,
    'slo.yaml': `${options.slo}`,
  });
  const [system, out, slo] = [join(root, 'adapter.mjs'), join(root, 'run'), options.slo && join(root, 'slo.yaml')];
  const { folder } = await run({ cluster: 'netns', seed: 1, ...options, system, out, slo });
  return { ...JSON.parse(readFileSync(join(folder, 'verdict.json'), 'utf8')), runDir: folder };
}
