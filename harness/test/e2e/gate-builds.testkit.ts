/**
 * Real systems, and builds of them in which one quantity is 1.5 times as large, for measuring the gate's error rates.
 */
import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { execaSync } from 'execa';

export interface GatedSystem {
  readonly name: string;
  readonly regressions: readonly string[];
  /** Builds both sides in `root`, and returns how to call `nemesis`. Without a regression, the sides are identical. */
  prepare(root: string, regression: string | undefined): { readonly flags: readonly string[]; readonly cwd: string };
}

type Patch = readonly [file: string, old: string, next: string];

/** Returns the function that undoes the patch. */
function apply(dir: string, patch: Patch | undefined): () => void {
  if (patch === undefined) return () => undefined;
  const [path, old, next] = [join(dir, patch[0]), patch[1], patch[2]];
  const text = readFileSync(path, 'utf8');
  if (text.split(old).length !== 2) throw new Error(`${path} must contain exactly once: ${old}`);
  writeFileSync(path, text.replace(old, next));
  return () => writeFileSync(path, text);
}

const SERF = 'github.com/hashicorp/serf/cmd/serf';
const MEMBERLIST_PATCHES: Record<string, Patch> = {
  timeout: ['util.go', '* interval / 1000', '* interval / 1000 * 3 / 2'],
  interval: ['config.go', 'conf.GossipInterval = 100 *', 'conf.GossipInterval = 150 *'],
};

function buildSerf(root: string, variant = 'unchanged'): string {
  const [cwd, binary] = [join(root, 'serf'), join(root, `serf-${variant}`)];
  if (existsSync(binary)) return binary;
  const go = (...args: string[]) => execaSync('go', args, { cwd });
  if (!existsSync(cwd)) {
    mkdirSync(cwd, { recursive: true });
    writeFileSync(join(cwd, 'tools.go'), `package tools\nimport _ "${SERF}"\n`);
    go('mod', 'init', 'tools');
    go('get', `${SERF}@v0.10.2`);
    go('mod', 'vendor');
  }
  const undo = apply(join(cwd, 'vendor/github.com/hashicorp/memberlist'), MEMBERLIST_PATCHES[variant]);
  try {
    go('build', '-trimpath', '-o', binary, SERF);
  } finally {
    undo();
  }
  return binary;
}

/**
 * Against the quick profile's 2000 ms. A member pings its peers after half of this time, so a shorter one means more
 * traffic.
 */
const REDIS_TIMEOUTS_MS: Record<string, number> = { timeout: 3000, traffic: 1333 };

const SERVICE_PATCHES: Record<string, Patch> = {
  timeout: ['service.mjs', 'at < 3000', 'at < 4500'],
  interval: ['service.mjs', '}, 200);', '}, 300);'],
  traffic: [
    'service.mjs',
    'JSON.stringify(table),',
    'JSON.stringify(table).padEnd(1.5 * JSON.stringify(table).length),',
  ],
};

function buildService(root: string, variant = 'unchanged'): string {
  const dir = join(root, `service-${variant}`);
  if (existsSync(dir)) return dir;
  for (const file of ['service.mjs', 'adapter.mjs', 'all-data.mjs'])
    cpSync(resolve('harness/test/adoption', file), join(dir, file));
  apply(dir, SERVICE_PATCHES[variant]);
  return dir;
}

export const GATED_SYSTEMS: readonly GatedSystem[] = [
  {
    name: 'serf',
    regressions: Object.keys(MEMBERLIST_PATCHES),
    prepare: (root, regression) => ({
      cwd: root,
      flags: [
        '--system',
        'serf',
        '--kill',
        'one',
        '--workload',
        'membership,broadcast',
        '--binary',
        buildSerf(root, regression),
        '--against',
        buildSerf(root),
      ],
    }),
  },
  {
    name: 'redis',
    regressions: Object.keys(REDIS_TIMEOUTS_MS),
    prepare: (root, regression = '') => ({
      cwd: root,
      flags: [
        '--system',
        'redis',
        '--kill',
        'master',
        '--set',
        `redis.nodeTimeoutMs=${REDIS_TIMEOUTS_MS[regression] ?? 2000}`,
        '--against',
        'nodeTimeoutMs=2000',
      ],
    }),
  },
  {
    name: 'custom',
    regressions: Object.keys(SERVICE_PATCHES),
    prepare: (root, regression) => ({
      cwd: buildService(root, regression),
      flags: [
        '--system',
        './all-data.mjs',
        '--kill',
        'one',
        '--workload',
        'membership,register',
        '--against',
        buildService(root),
      ],
    }),
  },
];
