/** A Go service and its adapter in the simulator: examples/go-service, and a copy with a seeded bug. */
// @module-tag slow
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { ClusterOptions } from '../../../domain/model/cluster.ts';
import type { HistoryLine } from '../../../domain/model/history.ts';
import { planRuns } from '../../../harness/app/options/plan-from-options.ts';
import { toRunRequest } from '../../../harness/app/options/run-request.ts';
import { chooseSubject } from '../../../harness/app/subjects/choose-subject.ts';
import type { SystemSubject } from '../../../harness/app/subjects/subject.ts';
import { callCli } from '../../../harness/cli/call-cli.testkit.ts';
import { readFaults, readOptions } from '../../../harness/library/read-options.ts';
import type { RunOptions } from '../../../harness/library/types.ts';
import { runPlanSync } from '../../../harness/run/run-plan.ts';
import { rerunIfStalled } from '../../../harness/subjects/watchdog/watchdog.ts';
import type { StartProgram } from '../../sandbox/program.ts';
import { loadService } from '../services/build/build-service.ts';
import { compileAdapter } from '../services/system/adapter-scripts.ts';
import { SystemCluster } from '../services/system/system-cluster.ts';

const EXAMPLE = resolve('examples/go-service');
const ADAPTER = join(EXAMPLE, 'adapter.mjs');
const root = mkdtempSync(join(tmpdir(), 'hearsay-simulated-'));
let program: StartProgram;
beforeAll(() => {
  program = loadService({ package: EXAMPLE });
});
afterAll(() => rmSync(root, { recursive: true }));

type TimedLine = Extract<HistoryLine, { time: number }>;

let variants = 0;

/** Writes an adapter that overrides fields of the example's, `base`. */
function variant(fields: string): string {
  const path = join(root, `adapter-${++variants}.mjs`);
  const put = "(member, key) => base.connect(member).operate('write', { key, value: 'v' })";
  writeFileSync(path, `import base from '${ADAPTER}'; const put = ${put}; export default { ...base, ${fields} };`);
  return path;
}

/**
 * Runs as `nemesis` does, with the program that is already loaded. With `traffic`, the idle check is left out, since it
 * counts traffic.
 */
async function simulate(given: RunOptions, traffic?: boolean) {
  const options = { system: ADAPTER, cluster: 'sim', members: 3, time: '10s', seed: 's', ...given } as const;
  const request = toRunRequest(readOptions(options));
  const subject = (await chooseSubject(request.subject)) as SystemSubject;
  const { first } = await planRuns(subject, { ...request.planning, faults: readFaults(options) });
  const plan = traffic === undefined ? first : { ...first, idle: undefined };
  const loaded = { system: subject.only, scripts: compileAdapter(String(options.system)) };
  return rerunIfStalled(() => {
    const [lines, log] = [[] as TimedLine[], [] as string[]];
    const createLogger = () => (member: string, text: string) => void log.push(`${member}: ${text.trimEnd()}`);
    const open = (cluster: ClusterOptions) =>
      new SystemCluster({ ...loaded, programs: { old: program, new: program } }, cluster, {
        traffic: traffic ?? true,
        createLogger,
      });
    const deps = subject.registry.analyzerDeps;
    const { properties } = runPlanSync({
      plan,
      cluster: 'sim',
      open,
      deps,
      record: (line) => lines.push(line as TimedLine),
    });
    const flagged = properties.filter(({ verdict }) => verdict === 'invalid' || verdict === 'unknown');
    const valid = properties.filter(({ verdict }) => verdict === 'valid').map(({ name }) => name);
    return { lines, log, valid, flagged: flagged.map(({ name, reason }) => `${name}: ${reason}`) };
  });
}

const like = (lines: readonly TimedLine[], fields: object): TimedLine[] =>
  lines.filter((line) => Object.entries(fields).every(([key, value]) => Reflect.get(line, key) === value));

test('a run begins with a formed cluster, is valid, and repeats exactly, with or without traffic counts', async () => {
  const options = { kill: 'n2', time: '20s', strict: true };
  const { lines, flagged, valid } = await simulate(options, true);
  expect(flagged).toEqual([]);
  expect(valid).toEqual(expect.arrayContaining(['convergence', 'detection', 'lost-writes', 'fault-effect']));
  expect(like(lines, { kind: 'status', status: 'alive', time: 0 })).toHaveLength(6);
  expect(Math.min(...lines.map((line) => ('since' in line ? line.since : line.time)))).toBe(0);
  // The restart is planned at 16 s. The member is up only once it responds.
  const [, restart] = like(lines, { member: 'n2', event: 'up' });
  expect(restart?.time).toBeGreaterThan(16.02e9);

  const untraced = await simulate(options, false);
  expect(like(lines, { type: 'traffic' }).length).toBeGreaterThan(40);
  expect(untraced.lines).toEqual(lines.filter(({ type }) => type !== 'traffic'));
});

test.each<[string, RunOptions, object]>([
  [
    'a preload, a partition and a pause',
    { partition: 'one', pause: 'one', preload: 50 },
    { kind: 'preload', stored: 50 },
  ],
  ['a rollout of a setting', { rollout: true, upgradeTo: 'intervalMs=100' }, { address: '10.0.0.6', version: 'new' }],
  ['a full disk', { diskFull: 'all' }, { type: 'info', f: 'write' }],
  ['failing system calls', { syscallError: 'accept,send,fsync' }, { type: 'fault', kind: 'syscall-error' }],
  ['a failure of all hosts', { hostFailure: 'all', strict: true }, { event: 'up', boot: 2 }],
  ['churn', { churn: '1/s' }, { kind: 'status', status: 'left' }],
  ['late lookups in a cold start', { discovery: 'late=300ms' }, { type: 'fault', kind: 'discovery' }],
])('the service passes %s', async (_, options, evidence) => {
  const { lines, flagged, valid } = await simulate(options);
  expect(flagged).toEqual([]);
  expect(valid).toContain('convergence');
  expect(like(lines, evidence)).not.toEqual([]);
});

test("a fault shifts a member's wall clock", async () => {
  const { lines, valid } = await simulate({ clockSkew: '+1h,n1' });
  expect(valid).toContain('fault-effect');
  expect(like(lines, { member: 'n1', wallAheadMs: 3_600_000 })).not.toEqual([]);
});

test('a foreign member merges with a cluster that has no name', async () => {
  const claim = "{ property: 'cluster-isolation', strength: 'guaranteed', statement: '', source: '' }";
  const { flagged } = await simulate({ system: variant(`claims: [${claim}]`), foreignMember: 'n3' });
  expect(flagged.join()).toMatch(/^cluster-isolation: /);
});

test("the adapter's form, join and operator steps run in virtual time", async () => {
  const system = variant(`
    async form(members) { await put(members[0], 'formed'); console.log('form', members.length); },
    formation: { async join(member) { await put(member, 'joined'); console.log('join', member.name); } },
    operatorSteps: { touch: { summary: 'writes a key', async run(member, { command }) {
      await new Promise((resolve) => setTimeout(resolve, 1000));
      await command(() => put(member, 'touched'));
    } } }`);
  const { lines, log, flagged } = await simulate({ system, scale: '+1,-1', operator: 'touch at n2' });
  expect(flagged).toEqual([]);
  expect(log).toEqual(['_adapter: form 3', '_adapter: join n4', expect.stringMatching(/^n4: .* left the cluster/)]);
  const [[start], [result]] = [
    like(lines, { kind: 'operator', event: 'start' }),
    like(lines, { subject: 'n2', kind: 'operator' }),
  ];
  expect(((result?.time ?? 0) - (start?.time ?? 0)) / 1e9).toBeCloseTo(1, 1);
});

test.each([
  ["command: () => ({ args: ['-bogus'] })", /n1 did not start: exit code 2; log: flag provided but not defined/],
  ["connect: (member) => base.connect({ ...member, address: '10.0.0.99' })", /after 70 s cannot read the view of n1/],
  ['connect: () => ({ view: () => unknown, close() {} })', /view\(\) failed: unknown is not defined; fix it$/],
])('a cluster that does not form is explained: %s', async (fields, message) => {
  await expect(simulate({ system: variant(fields) })).rejects.toThrow(message);
});

test('an upgrade to a build with a seeded bug is caught, and its plan replays', async () => {
  const mutant = join(root, 'mutant');
  cpSync(EXAMPLE, mutant, { recursive: true });
  // It ignores the deletions of other members.
  const source = readFileSync(join(mutant, 'node.go'), 'utf8');
  const merge = 'for key, w := range theirs.Keys {';
  writeFileSync(join(mutant, 'node.go'), source.replace(merge, `${merge}\nif w.Value == nil { continue }`));
  const out = join(root, 'run');
  const flags = ['--system', ADAPTER, '--cluster', 'sim', '--upgrade-to', mutant];
  const planning = ['--rollout', 'n3', '--members', '3', '--time', '10s', '--seed', 's'];
  const run = await callCli('nemesis', ...flags, ...planning, '--out', out);
  expect(run.stdout, run.stderr).toMatch(/✗ .*convergence/);
  expect(run.code).toBe(1);
  const replayed = await callCli('replay', out, ...flags);
  expect(replayed.stdout).toContain('violated in 1 of 1 run on sim');
});
