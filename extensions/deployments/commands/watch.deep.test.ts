import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import { afterEach, expect, it } from 'vitest';
import { callCliWithEnv } from '../../../harness/cli/call-cli.testkit.ts';
import { maskMeasurements, maskNumbers } from '../../../harness/cli/wording.testkit.ts';

/** Loopback addresses private to this test, one per agent. */
const AGENTS = [1, 2, 3].map((last) => `127.94.${process.pid % 250}.${last}`);
const TOKEN = 'may read all nodes';

const servers: Server[] = [];
afterEach(() => {
  for (const server of servers.splice(0)) server.close().closeAllConnections();
});

/**
 * Starts mock Consul agents, which list no members without the token. The agent `silent` accepts requests but never
 * responds.
 */
async function startAgents(silent?: string): Promise<void> {
  const listed = AGENTS.map((Addr, i) => ({ Name: `host-${i}`, Addr, Status: 1, Tags: { role: 'consul' } }));
  for (const agent of AGENTS) {
    const server = createServer(({ url, headers }, response) => {
      if (agent === silent) return;
      const isAllowed = headers['x-consul-token'] === TOKEN;
      const responses = { '/v1/agent/members': isAllowed ? listed : [], '/v1/status/leader': `${AGENTS[0]}:8300` };
      response.end(JSON.stringify(responses[url as keyof typeof responses] ?? []));
    }).listen(8500, agent);
    servers.push(server);
    await once(server, 'listening');
  }
}

/** How many answers arrive, and when, depends on the machine. */
const maskCounts = (line = ''): string => maskMeasurements(line).replace(/\(\d+/, '(#');

async function watch(environment: Readonly<Record<string, string>>) {
  const argv = ['watch', '--system', 'consul', '--addresses', AGENTS.join(), '--for', '3s'];
  const { code, stdout } = await callCliWithEnv(environment, ...argv);
  // Joins the lines of a wrapped paragraph.
  const lines = stdout.trim().replaceAll('\n  ', ' ').split('\n');
  return { code, summary: lines.at(-2) ?? '', last: lines.at(-1) };
}

it.skipIf(process.platform !== 'linux')(
  'exits with unknown if the agents hide their members for lack of a token',
  async () => {
    await startAgents();
    const { code, summary, last } = await watch({});
    expect(last).toBe('unknown: not enough evidence of agreement; exit code 2');
    expect(summary).toContain(AGENTS.join(', '));
    expect(maskNumbers(summary)).toMatchInlineSnapshot(
      `"#, #, # do not list themselves (Consul hides members from clients without node:read: set HEARSAY_PASSWORD to a token with that permission) (no usable response in #)"`,
    );
    expect(summary).toContain('HEARSAY_PASSWORD');
    expect(code).toBe(2);
    const allowed = await watch({ HEARSAY_PASSWORD: TOKEN });
    expect(allowed.last).toBe('valid: all members agree; exit code 0');
    expect(maskCounts(allowed.summary)).toMatchInlineSnapshot(
      `"all 3 members agreed throughout (# responses from 3 members in #)"`,
    );
    expect(allowed.code).toBe(0);
  },
);

it.skipIf(process.platform !== 'linux')('does not count an unresponsive member as agreeing', async () => {
  await startAgents(AGENTS[2]);
  const { code, summary } = await watch({ HEARSAY_PASSWORD: TOKEN });
  expect(summary).toMatch(/\.3 \D+3\.?\d* s\b/);
  expect(maskCounts(summary.replace(AGENTS[2] ?? '', '<silent agent>'))).toMatchInlineSnapshot(
    `"no response from <silent agent> for #; the other 2 members agreed throughout (# responses from 2 members in #)"`,
  );
  expect(code).toBe(2);
});

it.skipIf(process.platform !== 'linux')('reports that no member is reachable', async () => {
  const { code, last } = await watch({});
  expect(maskNumbers(last)).toMatchInlineSnapshot(`"unavailable: no member responded; #: no connection"`);
  expect(code).toBe(69);
});

it.skipIf(process.platform !== 'linux')(
  'prints only its result on stdout with --json',
  { tags: ['slow'] },
  async () => {
    const argv = ['watch', '--system', 'consul', '--addresses', AGENTS.join(), '--for', '3s', '--json'];
    await startAgents();
    const { code, stdout, stderr } = await callCliWithEnv({}, ...argv);
    const result = JSON.parse(stdout);
    expect(result).toMatchObject({ system: 'consul', members: AGENTS, exitCode: code });
    expect(stderr).toContain(result.summary.split(' ')[0]);
  },
);
