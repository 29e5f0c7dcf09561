/** The operator steps of Serf's agents, which Consul's have too: force-leave, with and without prune, and join. */
import type { Member, MemberView, StepContext, SystemStep } from '../../../../domain/model/system.ts';
import { responsesOf, tryInTurn, waitForEffect, withClient } from './poll-until.ts';

type Peer = Member['others'][number];

/** A connection to one agent. */
export interface SerfAgent {
  members(): Promise<MemberView>;
  forceLeave(name: string, prune: boolean): Promise<unknown>;
  join(address: string): Promise<unknown>;
  close(): void;
}

const EFFECT_TIMEOUT_MS = 5000;

/** `connect` opens a connection to `agent`, which is the step's `member` or one of its `others`. */
export function serfSteps<Settings>(connect: (agent: Peer, member: Member<Settings>) => SerfAgent): {
  readonly [step: string]: SystemStep<Settings>;
} {
  const call = <T>(agent: Peer, member: Member<Settings>, use: (agent: SerfAgent) => Promise<T>): Promise<T> =>
    withClient(connect(agent, member), use);

  /** Returns the other members that respond, each with its view. */
  const peersOf = async (member: Member<Settings>): Promise<{ peer: Peer; view: MemberView }[]> => {
    const agents = member.others.map((peer) => ({ peer, agent: connect(peer, member) }));
    const responses = await responsesOf(agents, ({ agent }) => agent.members());
    for (const { agent } of agents) agent.close();
    return responses.map(([{ peer }, view]) => ({ peer, view }));
  };

  /** A member that is still alive rejoins almost immediately (documented), so polling starts along with the request. */
  const forceLeave = async (member: Member<Settings>, { command }: StepContext): Promise<void> => {
    const { name, others } = member;
    const watchers = others.map((other) => connect(other, member));
    const hasLeft = async (agent: SerfAgent): Promise<true> =>
      (await agent.members())[name] === 'left' || Promise.reject();
    try {
      await Promise.all([
        command(() => tryInTurn(others, (other) => call(other, member, (agent) => agent.forceLeave(name, false)))),
        waitForEffect(EFFECT_TIMEOUT_MS, () => Promise.any(watchers.map(hasLeft))),
      ]);
    } finally {
      for (const agent of watchers) agent.close();
    }
  };

  const prune = async (member: Member<Settings>, { command, isRepeat }: StepContext): Promise<void> => {
    const { name } = member;
    const { peer } = (await peersOf(member)).find(({ view }) => isRepeat || view[name] !== undefined) ?? {};
    if (peer === undefined) throw new Error(`no member that responds lists ${name}`);
    await command(() => call(peer, member, (agent) => agent.forceLeave(name, true)));
    const isErased = async (agent: SerfAgent): Promise<boolean> => (await agent.members())[name] === undefined;
    await waitForEffect(EFFECT_TIMEOUT_MS, () => call(peer, member, isErased));
  };

  /** Joins each running member, with one command for each. */
  const join = async (member: Member<Settings>, { command }: StepContext): Promise<void> => {
    const peers = await peersOf(member);
    if (peers.length === 0) throw new Error('no other member responds');
    for (const { peer } of peers) {
      const listsPeer = async (agent: SerfAgent): Promise<boolean> => (await agent.members())[peer.name] === 'alive';
      await command(async () => {
        await call(member, member, (agent) => agent.join(peer.address));
        await waitForEffect(EFFECT_TIMEOUT_MS, () => call(member, member, listsPeer));
      });
    }
  };

  return {
    'force-leave': { summary: 'another member removes it, as if it had left', run: forceLeave },
    prune: {
      summary: 'force-leave -prune: another member erases its entry',
      isGenerated: false,
      isIrreversible: true,
      run: prune,
    },
    join: { summary: 'it joins each running member', timing: 'when-up', isGenerated: false, run: join },
  };
}
