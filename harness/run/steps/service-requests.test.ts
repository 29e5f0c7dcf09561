import { expect, it } from 'vitest';
import type { RecoveryLog } from '../../../domain/facts/recovery/recovery-log.ts';
import { ServiceTimes } from '../../../domain/facts/recovery/service-times.ts';
import type { CompletionLine, InvokeLine } from '../../../domain/model/history.ts';
import type { PlannedOperation } from '../../../domain/model/plan.ts';
import { fakeClock, MS, operation, smallPlan } from '../fakes.testkit.ts';
import type { Load } from '../load.ts';
import type { RunState } from '../run-state.ts';
import { ServiceRequests } from './service-requests.ts';

const READ = operation(0, 0, 'n1');
const MEMBERS = ['n1', 'n2'];

/** A check begins at 100 ms. n2 fails all requests from then, is down from 300 ms, and serves again from 600 ms. */
function checkDuringRestart() {
  const [clock, service, sent] = [fakeClock(), new ServiceTimes(), [] as string[]];
  const isBetween = (fromMs: number, untilMs: number) => clock.now() >= fromMs * MS && clock.now() < untilMs * MS;
  const after = (ms: number, action: () => void) => clock.at(clock.now() + ms * MS, action);
  const send = ({ member }: PlannedOperation, onEnd: (end: object) => void = () => undefined): void => {
    const [op, type] = [sent.push(member), member === 'n2' && isBetween(100, 600) ? 'fail' : 'ok'];
    service.invoke({ ...READ, op, member, time: clock.now() } as unknown as InvokeLine);
    after(1, () => {
      service.complete({ op, type, time: clock.now() } as CompletionLine);
      onEnd({ type });
    });
  };
  const windowSoFar = (start: number, end: number) => ({ start, end, nextFaultAt: Infinity });
  const serviceWindow = (window: ReturnType<typeof windowSoFar>) => ({
    ...window,
    members: isBetween(300, 600) ? ['n1'] : MEMBERS,
  });
  const requests = new ServiceRequests(
    { plan: smallPlan(), phase: 'load', now: clock.now, after } as unknown as RunState,
    {
      clients: { send },
      continuous: { draw: (kind: object, member: string) => ({ ...kind, member }) },
    } as unknown as Load,
    { service, serviceWindow, schedule: { windowSoFar } } as unknown as RecoveryLog,
  );
  for (const member of MEMBERS) send({ ...READ, member });
  clock.runUntil(100);
  service.endCheck();
  sent.length = 0;
  const askOthers = requests.send(READ, clock.now(), () => false);
  for (let ms = 120; ms <= 2000; ms += 20) {
    clock.runUntil(ms);
    askOthers();
  }
  return { sent, missing: service.whyUnserved(serviceWindow(windowSoFar(100 * MS, clock.now()))) };
}

it('asks a member again that returns from a restart, and each member only until it has served', () => {
  const { sent, missing } = checkDuringRestart();
  expect(missing).toBeUndefined();
  // n2 fails one request every 40 ms until it is down, and serves one after its return.
  expect(sent).toEqual(['n1', ...Array(5 + 1).fill('n2')]);
});
