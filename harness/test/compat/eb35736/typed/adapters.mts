/** The ways in which users write an `Adapter`, and call one. */
import { run } from 'hearsay';
import type { Adapter, MemberClient, MemberReader, MemberView, System } from 'hearsay/system';
import { member, type Settings, system } from './system.mjs';

export const whole: Adapter<Settings> = { ...system, isLinearizable: true };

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

export interface Extended extends System<Settings> {
  team: string;
}

export const wrapped: Adapter<Settings> = {
  ...whole,
  usualTimeMs: 2 * system.usualTimeMs,
  command: (started) => ({ args: [...whole.command(started).args, '--verbose'] }),
  connect(connected) {
    const inner = whole.connect(connected);
    return { ...inner, view: async () => ({ ...(await inner.view()), [connected.name]: 'alive' }) };
  },
};

export const view: MemberView = await system.connect(member).view();

await run({ system: small });
await run({ system: withClass });

// @ts-expect-error This shows that the types have not decayed to `any`.
export const wrong: Adapter = { ...small, connect: () => ({ view: async () => ({ n1: 'dancing' }), close() {} }) };
