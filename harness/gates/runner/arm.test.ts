import { expect, it } from 'vitest';
import { parseSloFile } from '../../../domain/slo/slo-file.ts';
import { protocolSubject } from '../../app/subjects/protocols.ts';
import { concurrencyOf } from './arm.ts';

it.each([
  ['operation_ms.p99: "< 20ms"', undefined, false],
  ['operation_ms.p99: "< 20ms"', 4, true],
  ['operation_ms.p99: "< 1s"', undefined, true],
  ['bytes_per_member_second: "< 100"', undefined, true],
])('with the SLO %s and --parallel %s, runs are concurrent: %s', (text, parallel, expected) => {
  const slo = { text, slos: parseSloFile(text, 'slo.yaml', { workloads: [], channels: [] }) };
  expect(concurrencyOf({ cluster: 'local', subject: protocolSubject(), slo }, parallel) > 1).toBe(expected);
});
