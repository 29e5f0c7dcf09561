/** `capacity` on the relay, whose costs and limit follow from arithmetic. */
// @module-tag slow
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import { OVERLOADED } from '../../../domain/model/recorded/overload.ts';
import type { capacityJson } from '../../capacity/results.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { skipLoudly, startTestEngine } from '../../clusters/docker/engine.testkit.ts';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';
import { watchHostLoad } from '../e2e/host-load.testkit.ts';

const directory = mkdtempSync(join(tmpdir(), 'hearsay-capacity-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));
const RELAY = fileURLToPath(new URL('adapter.mjs', import.meta.url));
const MESH = fileURLToPath(new URL('mesh-adapter.mjs', import.meta.url));

async function capacity(flags: string, system = RELAY) {
  const out = mkdtempSync(join(directory, 'out-'));
  const result = await callCli('capacity', '--system', system, ...flags.split(' '), '--json', '--out', out);
  const json: ReturnType<typeof capacityJson> = JSON.parse(result.stdout || '{}');
  return { ...result, json, out };
}

describe.skipIf(await whySystemCannotRun('node', 'install Node.js'))(
  'capacity of a relay',
  { timeout: 900_000 },
  () => {
    it('predicts a size and a load that it did not run, and keeps the crash out of the latency', async (context) => {
      const skipIfOverloaded = watchHostLoad(context);
      const { json, stderr } = await capacity(
        '--members 6,12 --fit 3,4,5,6 --rate 15,40/s --message-size 1,3kB --time 6s',
      );
      skipIfOverloaded(stderr.includes(OVERLOADED) || stderr.includes('this machine ran only'));
      const at = (members: number, figure: string) =>
        json.answers.filter((each) => each.members === members && each.figure === figure);
      const [light] = at(12, 'bytes_per_member_second');
      expect(light, stderr).toMatchObject({ basis: 'extrapolated', ratePerSecond: 15, messageBytes: 1000 });
      expect(Math.abs((light?.value ?? 0) / (15 * (11 / 12) * 1025 + 55) - 1)).toBeLessThan(0.1);
      const latency = at(6, 'broadcast_all_ms.p99').at(-1);
      expect(latency).toMatchObject({ phase: 'steady' });
      expect(latency).not.toHaveProperty('isCensored');
      expect(at(6, 'memory_bytes').at(-1)?.value).toBeGreaterThan(1e6);
      expect(json.rows.some(({ scope, figure }) => scope === 'after:kill' && figure === 'cpu_cores')).toBe(true);
    });

    it('climbs past the degree of a mesh, and logs each run', async () => {
      const { json, stderr } = await capacity('--members 18 --set mesh.degree=8 --rate 5/s --message-size 1kB', MESH);
      const sent = json.answers.find(({ figure }) => figure === 'wire_bytes_per_member_second');
      expect(Math.abs((sent?.value ?? 0) / (8 * 5 * 1028) - 1), stderr).toBeLessThan(0.05);
      expect(sent?.basis).toBe('measured');
      expect(stderr).toContain('run 1 of about 2: 6 members');
    });

    it('finds a rate just below its limit of 75/s', async (context) => {
      const skipIfOverloaded = watchHostLoad(context);
      const { json, stderr, out } = await capacity(
        '--members 3 --set relay.paceMs=20 --find rate --rate 50/s --time 8s',
      );
      skipIfOverloaded(json.rateSearch?.isLowerBound === true);
      expect(json.rateSearch?.isLowerBound, stderr).not.toBe(true);
      expect(json.highestRatePerSecond, stderr).toBeLessThan(75);
      expect(json.highestRatePerSecond).toBeGreaterThan(0.85 * 75);
      expect(readFileSync(join(out, 'capacity.html'), 'utf8')).toContain('Bandwidth by rate');
    });

    it.skipIf(skipLoudly('capacity in containers'))('measures containers', async ({ onTestFinished }) => {
      const engine = await startTestEngine();
      onTestFinished(() => engine.stop(), 60_000);
      const { json, stderr } = await capacity(
        `--members 3 --rate 20/s --message-size 1kB --runs 1 --cluster docker --docker-host ${engine.host}`,
      );
      const sent = json.answers?.find(({ figure }) => figure === 'bytes_per_member_second')?.value ?? 0;
      expect(Math.abs(sent / (20 * (2 / 3) * 1025 + 10) - 1), stderr).toBeLessThan(0.1);
    });

    it('repeats a run of a build that cannot be identified, as an image tag in Kubernetes cannot', async () => {
      const sources = mkdtempSync(join(directory, 'sources-'));
      for (let index = 0; index <= 20_000; index++) writeFileSync(join(sources, `${index}.js`), '');
      const adapter = join(directory, 'unidentified.mjs');
      writeFileSync(
        adapter,
        `import relay from ${JSON.stringify(RELAY)};
      const withSources = (command) => ({ ...command, args: [...command.args, ${JSON.stringify(sources)}] });
      export default { ...relay, command: (member) => withSources(relay.command(member)) };`,
      );
      const flags = ['--members', '3', '--rate', '5/s', '--runs', '2', '--time', '3s'];
      const { stderr, out } = await capacity(flags.join(' '), adapter);
      expect(stderr).toContain('of 2 runs');
      const resumed = await callCli('capacity', '--system', adapter, ...flags, '--out', out);
      expect(resumed.stderr).toContain('a stored run is of another build');
    });

    it('names a size that does not start, and keeps its logs and the other sizes', async () => {
      const adapter = join(directory, 'small.mjs');
      const failing = `{ args: ['-e', 'console.log("too many peers"); process.exit(1)'] }`;
      writeFileSync(
        adapter,
        `import relay from ${JSON.stringify(RELAY)};
      export default { ...relay, command: (member) => (member.others.length > 3 ? ${failing} : relay.command(member)) };`,
      );
      const { code, json, stderr, out } = await capacity('--members 3,5 --rate 5/s --runs 1 --time 3s', adapter);
      expect([code, json.sizes.map(({ members }) => members)], stderr).toEqual([2, [3]]);
      expect(stderr).toContain('with 5 members');
      expect(readFileSync(join(json.failedRuns?.[0]?.directory ?? '', 'members/n1.log'), 'utf8')).toContain('too many');
      expect(existsSync(join(out, 'capacity.html'))).toBe(true);
      const none = await capacity('--members 5 --rate 5/s', adapter);
      expect([none.code, existsSync(join(none.out, '5-members'))]).toEqual([69, true]);
    });
  },
);
