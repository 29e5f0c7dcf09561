import { expect, test } from 'vitest';
import type { HostProcess } from '../../../harness/clusters/agents/container-processes.ts';
import { processesToPause, usageSourceOf } from './server-control.ts';

const process = (pid: number, parent: number, command: string, container = 'main') =>
  ({ pid, parent, command, container }) as HostProcess;

test('a pause stops the server, its start scripts and its forks, parents first, and nothing else in the pod', () => {
  const server = process(30, 20, 'redis-server');
  const all = [
    process(5, 2, 'pause', 'sandbox'),
    process(31, 30, 'redis-rdb-bgsave'),
    server,
    process(20, 10, 'run.sh'),
    process(10, 5, 'tini'),
    process(21, 10, 'tee'),
    process(40, 2, 'sh of kubectl exec'),
    process(50, 2, 'exporter', 'metrics'),
  ];
  const paused = (withAncestors: boolean) => processesToPause(all, server, withAncestors).map(({ command }) => command);
  expect(paused(true)).toEqual(['tini', 'run.sh', 'redis-server', 'redis-rdb-bgsave']);
  expect(paused(false)).toEqual(['redis-server', 'redis-rdb-bgsave']);
});

test("a member's usage is that of its server's container, unless other members share it", () => {
  const server = process(30, 20, 'redis-server');
  const all = [
    process(5, 2, 'pause', 'sandbox'),
    process(20, 5, 'run.sh'),
    server,
    process(50, 5, 'exporter', 'other'),
  ];
  expect(usageSourceOf(all, server, false)).toEqual({ pid: 20, container: 'main', countsVolumes: true });
  expect(usageSourceOf(all, server, true)).toEqual({ pid: 30 });
});
