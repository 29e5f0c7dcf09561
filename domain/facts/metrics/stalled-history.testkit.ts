/** Test support: a history of a real run with the membership protocol `m` and the map `p`, and stalls of the host. */
import type { MemberStatus } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import type { Measurements } from '../../model/results/measurements.ts';
import type { CheckContext } from '../checker.ts';
import { Facts } from '../facts.ts';
import { MEMBERS, TestHistory } from '../history.testkit.ts';
import { MetricRecorder } from './recorder.ts';

const MS = 1e6;

/** Times are in ms. The deadline is 5 s after the heal. Lines may be added in any order. */
export class StalledHistory extends TestHistory {
  constructor(faults: readonly PlannedFault[] = [], healAtMs = 10_000, formedAtMs = 1) {
    const channels = [
      { name: 'm', role: 'membership', bounds: { detectionMs: 2000 } },
      { name: 'p', role: 'map', converges: true, bounds: { deliveryMs: 1000 } },
    ];
    super({ channels, faults });
    for (const { id, type, atMs, untilMs } of faults)
      this.fault(atMs, id, type, 'start').fault(untilMs, id, type, 'end');
    for (const subject of MEMBERS) this.mark(formedAtMs, 'alive', 1, subject);
    this.phase(healAtMs, 'heal');
  }

  stall(fromMs: number, untilMs: number, lateMs: number): this {
    return this.add({ type: 'lateness', since: fromMs * MS, time: untilMs * MS, lateMs });
  }

  /** All other members give the subject this status. */
  mark(atMs: number, status: MemberStatus, subjectLife = 1, subject = 'n3'): this {
    for (const observer of MEMBERS.filter((name) => name !== subject))
      this.observe(atMs, observer, 'm', { kind: 'status', subject, subjectLife, status, incarnation: 0 });
    return this;
  }

  read(atMs: number, endMs: number, outcome: 'ok' | 'fail' | 'info', member = 'n1'): this {
    return this.complete(endMs, this.invoke(atMs, member, 'register', 'p', 'read', { key: 'k' }), outcome);
  }

  write(atMs: number, everywhereMs: number): this {
    const applied = { kind: 'apply', key: 'k', version: 'v1' } as const;
    const operation = this.invoke(atMs, 'n1', 'register', 'p', 'write', { key: 'k', value: 1 });
    this.observe(atMs, 'n1', 'p', { ...applied, operation }).complete(atMs, operation, 'ok', { version: 'v1' });
    return this.observe(everywhereMs, 'n2', 'p', applied).observe(everywhereMs, 'n3', 'p', applied);
  }

  broadcast(atMs: number, deliveries: Readonly<Record<string, number>>): this {
    const operation = this.invoke(atMs, 'n1', 'broadcast', 'p', 'broadcast', 'x');
    const sequence = operation + 1;
    this.observe(atMs, 'n1', 'p', { kind: 'broadcast', operation, sequence });
    for (const [member, ms] of Object.entries({ n1: atMs, ...deliveries }))
      this.observe(ms, member, 'p', { kind: 'deliver', origin: 'n1', originLife: 1, sequence, value: 'x' });
    return this;
  }

  /** Ends the history, and returns its context. */
  fold(endMs = 20_000, sink = new MetricRecorder()): CheckContext {
    const context = { ...this.context(), cluster: 'local' };
    const facts = new Facts({ ...context, sink });
    const timeOf = (line: object): number => ('time' in line ? Number(line.time) : 0);
    for (const line of this.end(endMs).lines.toSorted((a, b) => timeOf(a) - timeOf(b))) facts.line(line);
    return { ...context, facts, timeline: facts.timeline };
  }

  measure(): Measurements {
    const recorder = new MetricRecorder();
    return recorder.end(this.fold(undefined, recorder));
  }
}
