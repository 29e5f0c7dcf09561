// An adapter for registry-service.mjs. Its members, its clients and Redis all need the cluster's random token.
import { randomUUID } from 'node:crypto';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';

const send = (address, command) => text(connect(6379, address).end(`${command}\r\n`));

export default {
  name: 'registry',
  program: 'node',
  settings: {
    redisFlag: {
      default: 'maxclients',
      values: ['maxclients', 'nonsense'],
      unit: '',
      doc: 'a flag of Redis',
      source: 'own',
    },
  },
  bounds: () => ({ convergenceMs: 10_000, detectionMs: 6000 }),
  usualMembers: 3,
  usualTimeMs: 10_000,
  preparation: {
    prepareCluster: async () => ({ token: `canary-${randomUUID()}` }),
    dependsOn: {
      redis: {
        program: 'redis-server',
        port: 6379,
        command: ({ address, settings }) => ({
          args: ['--bind', address, '--protected-mode', 'no', `--${settings.redisFlag}`, '100'],
        }),
        setUp: ({ address, prepared }) => send(address, `ACL SETUSER service on >${prepared.token} ~* +@all`),
      },
    },
  },
  operatorSteps: {
    'stop-redis': {
      summary: 'shuts down Redis',
      run: ({ dependencies }) => send(dependencies.redis, 'SHUTDOWN NOSAVE'),
    },
  },
  command: ({ name, address, prepared, dependencies }) => ({
    args: [fileURLToPath(new URL('./registry-service.mjs', import.meta.url))],
    environment: { NAME: name, ADDRESS: address, REDIS: dependencies.redis },
    initialFiles: { token: prepared.token, starts: '' },
  }),
  connect: ({ address, prepared: { token } }) => ({
    async view() {
      const request = { headers: { authorization: token }, signal: AbortSignal.timeout(3000) };
      return (await fetch(`http://${address}:8080`, request)).json();
    },
    close() {},
  }),
};
