/** Compares a member's redis.conf with what CONFIG GET reports, which is in Redis's own notation. */
import type { Member } from '../../../../domain/model/system.ts';
import type { RedisSettings } from './redis-claims.ts';
import { memberLines } from './redis-command.ts';
import { bytesOf, RedisConf } from './redis-syntax.ts';

/** The classes of `notify-keyspace-events` that `A` stands for. */
const ALL_EVENTS = 'g$lshzxetd';

const wordsOf = (text: string): string[] =>
  (text.toLowerCase().match(/\S+/g) ?? []).map((word) =>
    String(/^\d+\.\d+$/.test(word) ? Number(word) : (bytesOf(word) ?? word)),
  );

/** Maps each class of clients to its three limits. */
function bufferLimits(values: readonly string[]): Map<string | undefined, string> {
  const text = wordsOf(values.join(' ')).join(' ').replaceAll('slave', 'replica');
  return new Map([...text.matchAll(/([a-z]+)( \d+){3}/g)].map(([limits, kind]) => [kind, limits]));
}

/** Returns the meaning of a directive's successive `values`, as far as the `configured` ones set it. */
function normalize(name: string, values: readonly string[], configured = values): string {
  const last = values.at(-1) ?? '';
  switch (name) {
    case 'save':
      return wordsOf(values.slice(values.lastIndexOf('') + 1).join(' ')).join(' ');
    case 'client-output-buffer-limit':
      return [...bufferLimits(configured).keys()].map((kind) => bufferLimits(values).get(kind)).join(' ');
    case 'notify-keyspace-events':
      return [...new Set(last.replaceAll('A', ALL_EVENTS))].sort().join('');
    case 'shutdown-on-sigint':
    case 'shutdown-on-sigterm':
      return wordsOf(last).sort().join(' ');
    case 'oom-score-adj':
      return last.toLowerCase().replace('relative', 'yes');
    default:
      return wordsOf(last).join(' ');
  }
}

/** `get` resolves to undefined for what CONFIG GET does not report: users, renamed commands and obsolete directives. */
export async function readBackRedisConfig(
  member: Member<RedisSettings>,
  get: (name: string) => Promise<string | undefined>,
) {
  const conf = new RedisConf(memberLines(member));
  const imported = new RedisConf(member.config).names.filter((name) => name !== 'databases');
  const entries = [...imported, 'cluster-node-timeout', 'appendonly'].map(async (name) => {
    const values = conf.all(name).map((args) => args.join(' '));
    const reported = await get(name);
    const effective = reported === undefined ? undefined : normalize(name, [reported], values);
    return [name, { configured: normalize(name, values), effective }] as const;
  });
  return Object.fromEntries(await Promise.all(entries));
}
