// Core NATS (apt: nats-server). A server drops a route when its connection closes, or after two unanswered pings.
export default {
  name: 'nats',
  program: 'nats-server',
  settings: { pingSeconds: { default: 2, unit: 's', doc: 'ping_interval', source: 'own' } },
  usualMembers: 3,
  bounds: () => ({ detectionMs: 10_000, convergenceMs: 30_000 }),
  command: ({ name, others, settings }) => ({
    args: ['--config', 'nats.conf', '--name', name, '--routes', others.map((o) => `nats://${o.address}:6222`).join()],
    files: {
      'nats.conf': `http_port: 8222\nping_interval: "${settings.pingSeconds}s"\ncluster { name: bus, port: 6222 }\n`,
    },
  }),
  connect: ({ name, address, others }) => ({
    async view() {
      const { routes } = await (
        await fetch(`http://${address}:8222/routez`, { signal: AbortSignal.timeout(2000) })
      ).json();
      const peers = routes.map(({ ip }) => others.find((o) => o.address === ip)?.name ?? ip);
      return Object.fromEntries([name, ...peers].map((member) => [member, 'alive']));
    },
    close() {},
  }),
};
