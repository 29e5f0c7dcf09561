/** Test support: runs the source of a Maelstrom program in the simulator, and returns the property results. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Plan } from '../../../domain/model/plan.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import { createRegistry } from '../../../harness/app/registry.ts';
import { withScratch } from '../../../harness/host/scratch.ts';
import { runPlan } from '../../../harness/run/run-plan.ts';
import { createOpenSimNodes } from '../subject/open-maelstrom-sim.ts';

export type Settings = Readonly<Record<string, string | number>>;

/** Runs are deterministic, so bugs that share a program and a plan share the run of their control. */
const results = new Map<string, Promise<readonly PropertyResult[]>>();

export function checkSource(source: string, plan: Plan, settings: Settings = {}): Promise<readonly PropertyResult[]> {
  const channels = plan.channels.map((channel) => ({ ...channel, settings: { ...channel.settings, ...settings } }));
  return results.getOrInsertComputed(JSON.stringify([source, plan, settings]), () =>
    simulate(source, { ...plan, channels }),
  );
}

async function simulate(source: string, plan: Plan): Promise<readonly PropertyResult[]> {
  const open = withScratch(({ path }) => {
    const program = join(path, 'node.mjs');
    writeFileSync(program, source);
    return createOpenSimNodes(program, () => undefined);
  });
  return (await runPlan({ plan, cluster: 'sim', deps: createRegistry().analyzerDeps, open })).properties;
}
