import { expect, it } from 'vitest';
import type { TrafficLine } from '../../domain/model/history.ts';
import { Uplink } from './uplink.ts';

const MS = 1e6;
/** With its UDP, IP and Ethernet headers it has 1,000 bytes, which take 8 ms at 1 Mbit/s. */
const DATAGRAM = 958;
const lineAt = (ms: number): TrafficLine => ({
  type: 'traffic',
  time: ms * MS,
  member: 'n1',
  life: 1,
  since: 0,
  sent: {},
  received: {},
  dropped: {},
  wallAheadMs: 0,
  monotonicMs: ms,
});

it('sends datagrams one after another, and saves up no idle time', () => {
  const uplink = new Uplink(1e6);
  const left = [0, 0, 10, 500, 500].map((ms) => uplink.send(DATAGRAM, 'udp', ms * MS));
  expect(left).toEqual([8, 16, 24, 508, 516].map((ms) => ms * MS));
});

it('drops the datagrams that would wait over a second, and reports each drop once', () => {
  const uplink = new Uplink(1e6);
  for (let count = 0; count < 200; count++) uplink.send(DATAGRAM, 'udp', 0);
  expect(uplink.addTo(lineAt(600))).toMatchObject({ dropped: { uplink: 74 }, uplinkWaitMs: 1008 });
  expect(uplink.addTo(lineAt(1600))).toEqual({ ...lineAt(1600), uplinkWaitMs: 408 });
  expect(uplink.addTo(lineAt(2600)).uplinkWaitMs).toBe(0);
});

it('lets a datagram pass a long transfer, and takes its time from the next one', () => {
  const uplink = new Uplink(1e6);
  const transferMs = (250 * 1514 * 8) / 1000;
  expect(uplink.send(250 * 1448, 'tcp', 0)).toBe(transferMs * MS);
  expect(uplink.send(DATAGRAM, 'udp', 0)).toBe(8 * MS);
  expect(uplink.send(250 * 1448, 'tcp', 0)).toBe((2 * transferMs + 8) * MS);
});
