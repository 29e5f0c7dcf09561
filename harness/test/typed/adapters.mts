/** The ways in which users write an `Adapter`, and call one. */
import { run } from 'hearsay';
import type { Adapter, MemberClient, MemberReader, MemberView } from 'hearsay/system';

interface Settings {
  intervalMs: number;
}

export const whole: Adapter<Settings> = {
  name: 'whole',
  program: 'server',
  settings: {
    intervalMs: { default: 1000, quick: 100, unit: 'ms', doc: 'the interval', source: 'its manual', min: 1 },
  },
  bounds: ({ intervalMs }, { n }) => ({ detectionMs: intervalMs * n }),
  command: ({ settings }) => ({ args: [settings.intervalMs.toFixed()] }),
  connect: ({ name }) => ({ view: async () => ({ [name]: 'alive' }), close() {} }),
};

export const small: Adapter = {
  name: 'small',
  program: 'server',
  command: ({ address }) => ({ args: [address] }),
  connect: ({ name }) => ({
    async view() {
      this.roles = ['leader'];
      this.entries = [{ id: name, status: 'alive' }];
      this.owners = { 0: name };
      this.incarnations = { [name]: 1 };
      this.serves = true;
      this.isReady = this.roles.includes('leader');
      return { [name]: 'alive' };
    },
    close() {},
  }),
};

class Client implements MemberClient {
  roles: string[] = [];
  async view(): Promise<MemberView> {
    this.roles = ['follower'];
    return {};
  }
  close(): void {}
}

export const withClass: Adapter<Settings, Client> = { ...whole, connect: () => new Client() };
export const readOnly: Adapter<Settings, MemberReader> = withClass;

export const wrapped: Adapter<Settings> = {
  ...whole,
  command: (started) => ({ args: [...whole.command(started).args, '--verbose'] }),
  connect(connected) {
    const inner = whole.connect(connected);
    return { ...inner, view: async () => ({ ...(await inner.view()), [connected.name]: 'alive' }) };
  },
};

await run({ system: small });
await run({ system: withClass });

// @ts-expect-error This shows that the types have not decayed to `any`.
export const wrong: Adapter = { ...small, connect: () => ({ view: async () => ({ n1: 'dancing' }), close() {} }) };
