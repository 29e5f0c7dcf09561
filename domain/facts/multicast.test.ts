import { expect, it } from 'vitest';
import type { PropertyResult } from '../model/verdict.ts';
import { TestHistory } from './history.testkit.ts';
import { multicastLossOf } from './multicast.ts';

const [GROUP, MDNS] = ['239.255.77.1:7000', '224.0.0.251:5353'];

/** n1 broadcasts once. `unicast` is the number of packets that n2 received. */
function lossOf(destination: string, { unicast, isDelivered = false }: { unicast: number; isDelivered?: boolean }) {
  const history = new TestHistory({ channels: [{ name: 'chat', role: 'dissemination' }] });
  const broadcast = { origin: 'n1', life: 1, sequence: 1 };
  history.complete(2, history.invoke(1, 'n1', 'broadcast', 'chat', 'broadcast', 'a'), 'ok', broadcast);
  for (const member of isDelivered ? ['n1', 'n2'] : ['n1'])
    history.observe(3, member, 'chat', { kind: 'deliver', origin: 'n1', originLife: 1, sequence: 1, value: 'a' });
  const counts = { sent: {}, received: { 'chat.udp': [unicast, 0] }, dropped: {} } as const;
  history
    .add({ type: 'traffic', time: 1e9, since: 0, member: 'n2', life: 1, wallAheadMs: 0, monotonicMs: 1000, ...counts })
    .add({ type: 'hosts', time: 1e9, droppedMulticast: { [destination]: 7 } });
  const { facts } = history.context();
  for (const line of history.lines) facts.line(line);
  return multicastLossOf(facts);
}

function violation(name: PropertyResult['name'], ...forms: string[]): PropertyResult {
  const counted = forms.map((form) => ({ form, count: 1, witness: { summary: '', lines: [] } }));
  return { name, verdict: 'invalid', reason: '', judged: 1, violations: 1, forms: counted };
}

it.each([
  ['nothing arrived from a group of the service', GROUP, { unicast: 9 }, 'unknown'],
  ['members that use mDNS exchanged no packet', MDNS, { unicast: 0 }, 'unknown'],
  ['members that also use mDNS exchanged packets', MDNS, { unicast: 9 }, 'invalid'],
  ['a broadcast arrived in another way', GROUP, { unicast: 9, isDelivered: true }, 'invalid'],
  ['a broadcast arrived in a way that is not counted', GROUP, { unicast: 0, isDelivered: true }, 'invalid'],
])('judges missing deliveries if %s', (_, destination, run, verdict) => {
  const loss = lossOf(destination, run);
  expect(loss?.discount(violation('coverage', 'fault-free')).verdict).toBe(verdict);
  expect(loss?.caveat).toContain(destination);
});

it.each([
  violation('no-crash', 'bystander'),
  violation('detection', 'never'),
  violation('convergence', 'missing-member'),
  violation('lost-writes', 'unreplicated'),
  violation('broadcast-safety', 'undelivered', 'duplicate'),
])('keeps a violation of $name that missing broadcasts do not explain', (property) => {
  expect(lossOf(GROUP, { unicast: 9 })?.discount(property)).toBe(property);
});
