import { Resolver } from 'node:dns/promises';
import { expect, it } from 'vitest';
import { NameServer } from './name-server.ts';

it('a real resolver gets addresses, no such name, a failure or a late response, and faulty lookups are counted', async () => {
  const counted: string[] = [];
  const server = new NameServer((name, fault) => counted.push(`${name} ${fault}`));
  server.records = {
    'good.test': { addresses: ['198.18.1.1', '198.18.1.2'] },
    '1.1.18.198.in-addr.arpa': { addresses: [], pointer: 'n1.good.test' },
    'empty.test': { addresses: [], fault: 'f1' },
    'failing.test': { addresses: [], isFailing: true, fault: 'f2' },
    'late.test': { addresses: ['198.18.1.3'], delayMs: 200, fault: 'f3' },
  };
  const socket = await server.listen('127.0.0.1', 0);
  const resolver = new Resolver({ tries: 1, timeout: 20_000 });
  resolver.setServers([`127.0.0.1:${socket.address().port}`]);
  try {
    expect(await resolver.resolve4('good.test')).toEqual(['198.18.1.1', '198.18.1.2']);
    await expect(resolver.resolve6('good.test')).rejects.toMatchObject({ code: 'ENODATA' });
    expect(await resolver.resolvePtr('1.1.18.198.in-addr.arpa')).toEqual(['n1.good.test']);
    await expect(resolver.resolve4('other.test')).rejects.toMatchObject({ code: 'ENOTFOUND' });
    await expect(resolver.resolve4('empty.test')).rejects.toMatchObject({ code: 'ENOTFOUND' });
    await expect(resolver.resolve6('empty.test')).rejects.toMatchObject({ code: 'ENOTFOUND' });
    await expect(resolver.resolve4('failing.test')).rejects.toMatchObject({ code: 'ESERVFAIL' });
    const startMs = performance.now();
    expect(await resolver.resolve4('late.test')).toEqual(['198.18.1.3']);
    expect(performance.now() - startMs).toBeGreaterThan(190);
    expect(counted).toEqual(['empty.test f1', 'failing.test f2', 'late.test f3']);
  } finally {
    socket.close();
  }
});
