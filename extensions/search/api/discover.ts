/** Learns the actions and options that a subject declares, from a short run without faults. */
import { API_WORKLOAD, type Api, DESCRIBE_API } from '../../../harness/model/api.ts';
import type { Plan } from '../../../harness/model/plan.ts';
import { withHealAt } from '../shrink/smaller-plan.ts';
import { type AnyTrialDependencies, runTrial } from '../trial.ts';

/** A service has started by then. */
const DESCRIBE_AT_MS = 10_000;

/** Returns undefined if it declares none. Throws a UserError if the members cannot start. */
export function discoverApi(faultFree: Plan, deps: AnyTrialDependencies): Api | undefined {
  const [{ name: member = '' } = {}, { name: channel = '' } = {}] = [faultFree.members[0], faultFree.channels[0]];
  const describe = {
    id: 0,
    atMs: DESCRIBE_AT_MS,
    member,
    channel,
    workload: API_WORKLOAD,
    f: DESCRIBE_API,
    value: null,
  };
  let api: Api | undefined;
  runTrial({ ...withHealAt(faultFree, DESCRIBE_AT_MS + 1), operations: [describe] }, deps, {
    record(line) {
      if (line.type !== 'observe' || line.kind !== 'api') return;
      const { actions, options } = line as unknown as Api;
      if (Object.keys({ ...actions, ...options }).length > 0) api = { actions, options };
    },
  });
  return api;
}
