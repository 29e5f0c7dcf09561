/**
 * For each declaration of an adapter, a service that breaks only that one is invalid, also beside a claim of the
 * adapter's own. `CASES` is typed by the tables of declarations, so a new one does not compile without its service.
 */
import { describe, expect, it } from 'vitest';
import { claim } from '../../../domain/facts/history.testkit.ts';
import {
  type AdapterWorkload,
  BOUND_CHECKS,
  GUARANTEE_CHECKS,
  type Guarantee,
  WORKLOAD_CHECKS,
} from '../../../domain/model/claims/declared-checks.ts';
import { CAPABILITY_FIELDS } from '../../../domain/model/systems/system-capabilities.ts';
import type { Bounds } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { completeAdapter } from '../../adapters/custom-adapter.ts';
import { parseSteps } from '../../app/options/steps/parse-steps.ts';
import { ANALYZER_DEPENDENCIES, PLAN_CATALOG } from '../../app/registry.testkit.ts';
import { checkAdapterGaps } from '../../app/support/adapter-gaps.ts';
import type { Step } from '../../library/types.ts';
import { makePlan } from '../../plan/make-plan.ts';
import { runPlanSync } from '../../run/run-plan.ts';
import { requestOf } from '../e2e/scenario.testkit.ts';
import { BOUND_MS, CHANNEL, type Defect, MEMBERS, openService } from './service.testkit.ts';

interface Case {
  readonly defect: Defect;
  readonly workloads?: readonly AdapterWorkload[];
  readonly bounds?: Bounds;
  readonly fields?: object;
  /** Whether n1 crashes, and whether it returns. */
  readonly crash?: 'restart' | 'permanent';
  /** These restart near the end, which clears their views. */
  readonly restartedLater?: readonly string[];
  readonly steps?: readonly Step[];
}

const [STORE, BUS] = [['register'], ['broadcast']] as const;
const CASES: Record<AdapterWorkload | keyof Bounds | Guarantee, Case> = {
  membership: { defect: 'never-readmits', crash: 'restart' },
  register: { defect: 'invents-values', workloads: STORE },
  'g-set': { defect: 'invents-numbers', workloads: ['echo', 'g-set'] },
  broadcast: { defect: 'alters-broadcasts', workloads: BUS },
  'reliable-broadcast': { defect: 'alters-broadcasts', workloads: ['reliable-broadcast'] },
  'lin-kv': { defect: 'cas-always-succeeds', workloads: ['lin-kv'], fields: { isLinearizable: true } },
  kafka: { defect: 'loses-last-messages', workloads: ['kafka'] },
  'txn-rw-register': { defect: 'reads-unwritten', workloads: ['txn-rw-register'] },
  echo: { defect: 'alters-echo', workloads: ['unique-ids', 'g-set', 'echo'], crash: 'restart' },
  'unique-ids': { defect: 'repeats-ids', workloads: ['register', 'echo', 'unique-ids'] },
  convergenceMs: { defect: 'slow-readmission', bounds: { convergenceMs: BOUND_MS }, crash: 'restart' },
  detectionMs: { defect: 'slow-detection', bounds: { detectionMs: BOUND_MS }, crash: 'restart' },
  refutationMs: { defect: 'slow-refutation', bounds: { refutationMs: BOUND_MS, convergenceMs: 400 } },
  deliveryMs: {
    defect: 'slow-broadcasts',
    workloads: BUS,
    bounds: { deliveryMs: BOUND_MS },
    fields: { broadcast: 'reliable' },
  },
  failoverMs: { defect: 'slow-failover', bounds: { failoverMs: BOUND_MS }, crash: 'restart' },
  serviceMs: { defect: 'outage-after-crash', workloads: STORE, bounds: { serviceMs: BOUND_MS }, crash: 'restart' },
  backInServiceMs: {
    defect: 'outage-after-return',
    workloads: STORE,
    bounds: { serviceMs: 4 * BOUND_MS, backInServiceMs: BOUND_MS },
    crash: 'restart',
  },
  'isLinearizable: true': { defect: 'stale-reads', workloads: STORE, fields: { isLinearizable: true } },
  "broadcast: 'reliable'": {
    defect: 'no-catch-up',
    workloads: BUS,
    fields: { broadcast: 'reliable' },
    crash: 'restart',
  },
  "broadcast: 'total-order'": { defect: 'swaps-broadcasts', workloads: BUS, fields: { broadcast: 'total-order' } },
  retentionMs: {
    defect: 'keeps-departed',
    bounds: { detectionMs: BOUND_MS },
    fields: { retentionMs: BOUND_MS },
    crash: 'permanent',
  },
};
const CHECKS = { ...WORKLOAD_CHECKS, ...BOUND_CHECKS, ...GUARANTEE_CHECKS };
const HARMLESS = { claims: [claim('no-crash')] };

function run(
  { workloads = [], bounds, fields, crash, restartedLater = [], steps }: Omit<Case, 'defect'>,
  defect: Defect | undefined,
  more = {},
) {
  const method = () => undefined;
  const system = completeAdapter(
    {
      name: CHANNEL,
      program: CHANNEL,
      command: () => ({ args: [] }),
      connect: () => ({ view: method, operate: method, numbers: method, onDelivery: method, close: method }),
      workloads: ['membership', ...workloads],
      bounds: () => ({ convergenceMs: 5 * BOUND_MS, ...bounds }),
      ...fields,
      ...more,
    },
    'adapter.mjs',
  );
  const [restart, untilMs] = crash === 'permanent' ? ['never', 2100] : ['with-state', 8000];
  const kill = { id: 'kill-1', type: 'kill', targets: ['n1'], atMs: 2000, untilMs, restart } as PlannedFault;
  const later = restartedLater.map((member) => {
    const window = { atMs: 11_000, untilMs: 11_200 };
    return { id: `kill-${member}`, type: 'kill', targets: [member], restart: 'with-state', ...window } as PlannedFault;
  });
  const options = { nodes: MEMBERS.length, timeMs: 13_000, protocols: [CHANNEL], ratePerSecond: 10 };
  const faults = steps ? { steps: parseSteps(steps) } : { plannedFaults: [...(crash ? [kill] : []), ...later] };
  const request = requestOf('1', {}, { ...options, ...faults });
  const { probes: _, idle: __, ...plan } = makePlan(request, { ...PLAN_CATALOG, protocols: [system] });
  checkAdapterGaps(system, plan);
  const { properties } = runPlanSync({
    plan,
    cluster: 'netns',
    open: ({ events }) => openService(events, defect, workloads, system),
    deps: { ...ANALYZER_DEPENDENCIES, protocols: [system] },
  });
  // This service counts neither its traffic nor the effects of faults.
  const checked = properties.filter(({ name }) => name !== 'fault-effect');
  const having = (wanted: string) => checked.filter(({ verdict }) => verdict === wanted);
  const reasons = (wanted: string) => having(wanted).map(({ name, reason }) => `${name}: ${reason}`);
  return {
    valid: having('valid').map(({ name }) => name),
    invalid: having('invalid').map(({ name }) => name),
    failures: [...reasons('invalid'), ...reasons('unknown')],
  };
}

describe.each(Object.entries(CASES))('%s', (declaration, declared) => {
  const checks: readonly string[] = CHECKS[declaration as keyof typeof CASES];

  it('passes a correct service, with evidence', () => {
    const { valid, failures } = run(declared, undefined);
    expect(failures).toEqual([]);
    expect(valid.filter((name) => checks.includes(name))).not.toEqual([]);
  });

  it.each([
    ['alone', {}],
    ["beside a claim of the adapter's own", HARMLESS],
  ])(`fails a service that ${declared.defect}, %s`, (_, more) => {
    expect(run(declared, declared.defect, more).invalid.filter((name) => checks.includes(name))).not.toEqual([]);
  });
});

it('fails a best-effort broadcast that arrives, but after the bound', () => {
  const slow = { workloads: BUS, bounds: { deliveryMs: BOUND_MS } };
  expect([run(slow, undefined).failures, run(slow, 'slow-broadcasts').invalid]).toEqual([[], ['coverage']]);
});

it.each<[string, Case]>([
  ['ghosts', { ...CASES.retentionMs, restartedLater: ['n2', 'n3'] }],
  // The restart comes within the bound of the broadcast, and long after all others have arrived.
  [
    'coverage',
    { defect: 'drops-first-broadcast', workloads: BUS, bounds: { deliveryMs: 20_000 }, restartedLater: ['n2'] },
  ],
])('a later restart hides no violation of %s', (property, declared) => {
  expect(run(declared, undefined).invalid).toEqual([]);
  expect(run(declared, declared.defect).invalid).toContain(property);
});

describe.each(['exits-at-restart', 'exits-after-restart'] as const)('a member that %s', (defect) => {
  const service = {
    workloads: [...STORE, ...BUS],
    fields: { broadcast: 'total-order' },
    bounds: { detectionMs: BOUND_MS },
  };
  const steps: Step[] = [{ kill: 'n1', for: '2s' }, { sleep: '2s' }, 'check', { sleep: '2s' }, 'check'];

  it.each([{ crash: 'restart' } as const, { steps }])('is down if endsOnPurpose matches, with %j', (faults) => {
    const { valid, failures } = run({ ...service, ...faults }, defect, { endsOnPurpose: /too old/ });
    expect(failures).toEqual([]);
    expect(valid).toEqual(expect.arrayContaining(['convergence', 'broadcast-safety']));
  });

  it('has crashed otherwise', () => {
    expect(run({ ...service, crash: 'restart' }, defect, { endsOnPurpose: /evicted/ }).invalid).toEqual(['no-crash']);
  });
});

it("lets a claim with strength 'none' opt out of what a workload implies", () => {
  const claims = [{ ...claim('answers'), strength: 'none' }];
  expect(run(CASES['unique-ids'], 'repeats-ids', { claims }).failures).toEqual([]);
});

it('has a case for each field of the guarantees that claims something', () => {
  // These name their properties themselves, or narrow the others.
  const others = ['claims', 'converges', 'maxByzantine', 'skipDataChecks', 'endsOnPurpose'];
  const tied = Object.keys(GUARANTEE_CHECKS).map((guarantee) => guarantee.split(':')[0]);
  expect(new Set(CAPABILITY_FIELDS.guarantees)).toEqual(new Set([...tied, ...others]));
});
