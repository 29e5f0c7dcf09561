/**
 * Compares an agent's configuration with what its RPC commands `stats` and `members` report. They have no timers or
 * limits.
 */
import type { ConfigReadBack } from '../../../../harness/adapters/config-rules.ts';
import { tagsOf } from './serf-config.ts';
import type { SerfRpc } from './serf-rpc.ts';

type Stats = { readonly [section: string]: { readonly [key: string]: string } | null };
type Members = { readonly Members: readonly { readonly Name: string; readonly DelegateCur: number }[] };

export async function readBackSerf(
  rpc: Pick<SerfRpc, 'call'>,
  config: Readonly<Record<string, unknown>>,
): Promise<ConfigReadBack> {
  const { agent, serf, tags } = (await rpc.call('stats', true)) as Stats;
  const { Members: members } = (await rpc.call('members', true)) as Members;
  const reported: Record<string, unknown> = {
    node_name: agent?.name,
    encrypt_key: serf?.encrypted,
    // An agent without this token would have rejected the connection.
    rpc_auth: true,
    disable_coordinates: serf?.coordinate_resets === undefined,
    // Zero selects the default.
    protocol: config.protocol && members.find(({ Name }) => Name === agent?.name)?.DelegateCur,
  };
  const { tags: _tags, role: _role, ...others } = config;
  const configured = {
    ...others,
    encrypt_key: 'encrypt_key' in config,
    ...('rpc_auth' in config && { rpc_auth: true }),
  };
  return Object.fromEntries([
    ...Object.entries(configured)
      .filter(([, value]) => value !== null)
      .map(([key, value]) => [key, { configured: String(value), effective: reported[key]?.toString() }]),
    ...Object.entries(tagsOf(config)).map(([name, value]) => [
      `tags.${name}`,
      { configured: value, effective: tags?.[name] ?? '' },
    ]),
  ]);
}
