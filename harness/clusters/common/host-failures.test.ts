import { expect, it } from 'vitest';
import { HostFailures } from './host-failures.ts';

it('isolates a host before its kill, reconnects it before its start, and keeps the order of commands', async () => {
  const events: string[] = [];
  const hosts: HostFailures = new HostFailures({
    members: ['n1', 'n2'],
    async applyFaults() {
      await new Promise(setImmediate);
      events.push(hosts.partitions.length > 0 ? 'isolated' : 'connected');
    },
    onError: (error) => events.push(error.message),
  });
  hosts.fail('n1', 0);
  hosts.whenSettled('n1', () => events.push('kill'));
  hosts.recover('n1');
  hosts.whenSettled('n1', () => events.push('start'));
  hosts.fail('n1', 1);
  hosts.whenSettled('n2', () => events.push('another member'));
  await new Promise<void>((resolve) => hosts.whenSettled('n1', resolve));
  expect(events).toEqual(['another member', 'isolated', 'kill', 'connected', 'start', 'isolated']);
});
