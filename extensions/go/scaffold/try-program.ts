/** Runs a Go program briefly in the simulator, to learn its flags and whether it starts without any. */

import type { HistoryLine } from '../../../domain/model/history.ts';
import { describeExitReason } from '../../../domain/model/recorded/exit-reason.ts';
import type { GoSource } from '../../../domain/model/system.ts';
import { BASE_REQUEST } from '../../../harness/cli/common/plan-request.ts';
import { createOpenSim } from '../../../harness/clusters/sim/sim.ts';
import { makePlan } from '../../../harness/plan/make-plan.ts';
import { runPlanSync } from '../../../harness/run/run-plan.ts';
import { rerunIfStalled } from '../../../harness/subjects/watchdog/watchdog.ts';
import { checkers } from '../../../workloads/registry.ts';
import { createService } from '../services/service-protocol.ts';

const TIME_MS = 5000;

export interface ProgramTrial {
  /** What it printed for `-h`. */
  readonly help: string;
  /** Why it ended without arguments, if it did. */
  readonly exit: string | undefined;
}

/** Builds the program, which `name` stands for in its output. Throws a UserError if it cannot run in the simulator. */
export function tryProgram(name: string, source: GoSource): ProgramTrial {
  const declaration = { name, summary: name, source: name, role: 'membership', workloads: [], settings: {} } as const;
  const command = ({ place }: { readonly place: number }) => ({ args: place === 0 ? ['-h'] : [] });
  const service = createService(
    { ...declaration, converges: false, claims: [], bounds: () => ({}), command },
    () => source,
  );
  const protocols = new Map([[name, service]]);
  const request = { ...BASE_REQUEST, seed: name, nodes: 2, timeMs: TIME_MS, protocols: [name] };
  const plan = makePlan(request, { protocols: [service], workloads: [] });
  const [withHelp, withNothing] = plan.members.map((member) => member.name);
  return rerunIfStalled(() => {
    let help = '';
    let exit: string | undefined;
    const log = (member: string, text: string): void => {
      if (member === withHelp) help += text;
    };
    const record = (line: HistoryLine): void => {
      if (line.type === 'member' && line.event === 'crash' && line.member === withNothing)
        exit ??= describeExitReason(line.reason ?? '');
    };
    const open = createOpenSim(protocols, { createLogger: () => log });
    runPlanSync({ plan, cluster: 'sim', open, deps: { protocols, checkers }, record });
    return { help, exit };
  });
}
