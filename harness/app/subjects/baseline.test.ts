import { expect, test } from 'vitest';
import { UserError } from '../../../util/errors.ts';
import { loadProtocols } from '../load-custom-protocols.ts';
import { planRuns } from '../options/plan-from-options.ts';
import { type ParsedOptions, toRunRequest } from '../options/run-request.ts';
import { resolveBaseline } from './baseline.ts';
import { adapterOf, enterProject, protocolWithFanout, writeFiles } from './project.testkit.ts';

function enterCheckouts(): string {
  const filesOf = (fanout: number) => ({
    'bin/server': '#!/bin/sh\n',
    'redis.conf': `cluster-node-timeout ${fanout}000`,
    'protocol.mjs': protocolWithFanout(fanout),
    'adapter.mjs': adapterOf('./bin/server', 'node.py'),
    'node.py': '',
    'cmd/main.go': 'package main',
  });
  const root = enterProject({ ...filesOf(9), 'unbuilt/redis.conf': '' });
  writeFiles('old', filesOf(3));
  return root;
}

async function baselineOf(options: ParsedOptions, against: readonly string[]) {
  const { protocols, names } = await loadProtocols(options.protocol ?? [], {});
  return resolveBaseline(against, toRunRequest({ ...options, protocol: options.protocol && names }), protocols);
}

const REDIS = { system: 'redis', binary: 'bin/server', config: 'redis.conf' };
const MODULE = { protocol: ['./protocol.mjs'] };

test.each<[ParsedOptions, string[], string]>([
  [{ ...REDIS, strict: true }, ['old/bin/server'], '--system redis --strict --binary /old/bin/server'],
  [REDIS, ['bin/server'], '--system redis --binary /bin/server'],
  [REDIS, ['old'], '--system redis --binary /old/bin/server'],
  [REDIS, ['old', 'bin/server'], '--system redis --binary /bin/server'],
  [{ system: 'redis', image: 'redis:8' }, ['redis:7'], '--system redis --image redis:7'],
  [{ system: './adapter.mjs' }, ['old/adapter.mjs'], '--system /old/adapter.mjs --binary /bin/server'],
  [{ system: './adapter.mjs' }, ['old'], '--system /old/adapter.mjs --binary /old/bin/server'],
  [{ system: 'alertmanager', cluster: 'sim' }, ['old/cmd'], '--system alertmanager --binary /old/cmd'],
  [{ program: 'python3 node.py -v' }, ['old'], '--program python3 /old/node.py -v'],
  [{ program: 'python3 node.py' }, ['MODE=a,b python3 old/node.py'], '--program MODE=a,b python3 old/node.py'],
  [{ program: './cmd' }, ['old/cmd'], '--program old/cmd'],
])('%j against %j runs %s', async (options, against, flags) => {
  const root = enterCheckouts();
  const { subject } = await baselineOf(options, against);
  expect(subject.flags.join(' ').replaceAll(root, '')).toBe(flags);
});

const swim = (key: string, text: string) => ({ protocol: 'swim', key, text });

test.each<[ParsedOptions, string[], object]>([
  [REDIS, ['old/bin/server'], { nodeTimeoutMs: 9000 }],
  [REDIS, ['old/redis.conf'], { nodeTimeoutMs: 3000 }],
  [REDIS, ['old'], { nodeTimeoutMs: 3000 }],
  [REDIS, ['old,nodeTimeoutMs=4000'], { nodeTimeoutMs: 4000 }],
  [MODULE, ['old/protocol.mjs'], { fanout: 3 }],
  [MODULE, ['old'], { fanout: 3 }],
  [MODULE, ['.'], { fanout: 9 }],
  [
    { protocol: ['swim'], set: [swim('probeIntervalMs', '900'), swim('probeTimeoutMs', '77')] },
    ['swim.probeIntervalMs=600'],
    { probeIntervalMs: 600, probeTimeoutMs: 77 },
  ],
])('%j against %j has the settings %j', async (options, against, settings) => {
  enterCheckouts();
  const { subject, request } = await baselineOf(options, against);
  expect((await planRuns(subject, request.planning)).first.channels[0]?.settings).toMatchObject(settings);
});

test.each<[ParsedOptions, string[], string]>([
  [REDIS, [''], 'empty'],
  [REDIS, ['./missing'], './missing'],
  [REDIS, ['redis:7'], '--image'],
  [REDIS, ['unbuilt'], 'bin/server'],
  [REDIS, ['old', '.'], 'old, .'],
  [REDIS, ['nodeTimeout=1'], 'nodeTimeoutMs'],
  [REDIS, ['nodeTimeoutMs=soon'], 'soon'],
  [{ system: 'redis', image: 'redis:8' }, ['./bin/server'], '--image'],
  [{ system: 'redis', attach: 'shop' }, ['redis:7'], '--attach'],
  [{ protocol: ['swim'] }, ['old'], 'old'],
  [{ protocol: ['swim'] }, ['old/protocol.mjs'], '--protocol'],
  [MODULE, ['redis.conf'], '--system'],
  [{ program: './cmd' }, ['./missing'], './missing'],
])('%j against %j is refused', async (options, against, named) => {
  enterCheckouts();
  const message = await baselineOf(options, against).catch((error) => error instanceof UserError && error.message);
  expect(message).toContain('--against');
  expect(message).toContain(named);
});
