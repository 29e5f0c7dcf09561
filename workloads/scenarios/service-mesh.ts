/**
 * Services and a control plane. Each service writes its own health and the control plane writes the configuration; both
 * are replicated in one map by anti-entropy. Services know only the control plane, so health flows up to it and
 * configuration down from it. A membership protocol runs alongside, so that failed members are detected and skipped.
 */
import type { Scenario } from '../../domain/model/plans/scenario.ts';
import type { WorkloadContext, WorkloadOperation } from '../../domain/model/workload.ts';
import { arrivals } from '../open-loop.ts';

const CONTROLLERS = 3;
/** Fractions of the operations that are health reports and configuration changes. The rest are reads. */
const HEALTH_FRACTION = 0.5;
const CONFIGURATION_FRACTION = 0.2;
const ROUTES = 5;

export const serviceMesh: Scenario = {
  name: 'service-mesh',
  summary: 'services report health to a control plane of three, which distributes configuration; swim for membership',
  nodes: { usual: 10, least: 5, most: 100 },
  timeMs: 30_000,
  protocols: ['swim', 'anti-entropy'],
  settings: {},
  members: (count) =>
    Array.from({ length: count }, (_, i) => (i < CONTROLLERS ? `control-${i + 1}` : `service-${i + 1 - CONTROLLERS}`)),
  overlay: (members) =>
    members.map((member) => ({
      member,
      knows: members.filter((other) => other !== member && (isController(member) || isController(other))),
    })),
  plan: (workload, context) => (workload === 'register' ? planMeshOperations(context) : undefined),
};

function isController(name: string): boolean {
  return name.startsWith('control-');
}

function planMeshOperations(context: WorkloadContext): WorkloadOperation[] {
  const { members, random } = context;
  const names = members.map((member) => member.name);
  const controllers = names.filter(isController);
  const services = names.filter((name) => !isController(name));
  const pick = (from: readonly string[]): string => from[random.int(from.length)] ?? '';
  const write = (atMs: number, member: string, key: string, value: string): WorkloadOperation => {
    return { atMs, member, f: 'write', value: { key, value } };
  };
  return arrivals(context).map((atMs, serial) => {
    const roll = random.next();
    if (roll < HEALTH_FRACTION) {
      const service = pick(services);
      // The serial number makes every report unique.
      return write(atMs, service, `health-${service}`, `${random.int(10) === 0 ? 'degraded' : 'healthy'}#${serial}`);
    }
    const route = `config-route-${random.int(ROUTES) + 1}`;
    if (roll < HEALTH_FRACTION + CONFIGURATION_FRACTION) {
      return write(atMs, pick(controllers), route, `weight-${random.int(100)}#${serial}`);
    }
    // Services read routes; the control plane reads the services' health.
    const reader = pick(names);
    const key = isController(reader) ? `health-${pick(services)}` : route;
    return { atMs, member: reader, f: 'read', value: { key } };
  });
}
