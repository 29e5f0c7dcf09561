/** The steps of action.yml for a build that ends in `docker build -t app`, with real Redis. */
// @module-tag slow
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { EXIT } from '../../../util/exit-codes.ts';
import { commit, enterProject, git } from '../../app/subjects/project.testkit.ts';
import { ROOT } from '../../clusters/common/context.testkit.ts';
import { engineAt } from '../../clusters/docker/engine/engine.ts';
import {
  leftoversOf,
  skipLoudly,
  startPrivateEngine,
  type TestEngine,
  whyNoPrivateEngine,
} from '../../clusters/docker/engine.testkit.ts';
import { hasProgram } from '../../clusters/requirements.ts';
import { readSummary } from '../../gates/multi-run/read-summary.ts';

const STEPS: readonly { readonly name: string; readonly run: string }[] = parse(
  readFileSync(join(ROOT, 'action.yml'), 'utf8'),
).runs.steps;

/** The image is assembled from this machine's files, so nothing is pulled. */
const BUILD = `redis=$(command -v redis-server)
mkdir -p root/opt
cp "$redis" root/opt/redis-server
cp --parents /bin/sh $(ldd "$redis" /bin/sh | grep -o '/[^ ]* ' | sort -u) root
docker build -t app .`;

const sourcesWith = (timeoutMs: number, release: number) => ({
  Dockerfile: 'FROM scratch\nCOPY root /\nCOPY start /usr/bin/redis-server\n',
  start: `#!/bin/sh\n# release ${release}\nexec /opt/redis-server "$@" --cluster-node-timeout ${timeoutMs}\n`,
});

const missing = ['docker', 'redis-server'].find((program) => !hasProgram(process.env, program));
const whyNot = missing === undefined ? whyNoPrivateEngine() : `no ${missing}`;

describe.skipIf(whyNot !== undefined && skipLoudly('the action with an image', whyNot))(
  'the action with an image',
  () => {
    let server: TestEngine;
    beforeAll(async () => {
      server = await startPrivateEngine('action');
    });
    afterAll(() => server?.stop());

    it.each([
      ['fails a slower commit', 3000, EXIT.slo],
      ['passes an equal commit', 2000, EXIT.ok],
    ])('%s', { timeout: 1_200_000 }, async (_, timeoutMs, expected) => {
      const root = enterProject({});
      const [cwd, out, summary] = [join(root, 'work'), join(root, 'out'), join(root, 'summary.md')];
      commit(cwd, sourcesWith(2000, 1));
      commit(cwd, sourcesWith(timeoutMs, 2));
      const env = {
        ACTION_NODE: process.execPath,
        GITHUB_ACTION_PATH: ROOT,
        GITHUB_RUN_ID: String(Date.now()),
        GITHUB_RUN_ATTEMPT: '1',
        RUNNER_TEMP: root,
        GITHUB_OUTPUT: join(root, 'output'),
        GITHUB_STEP_SUMMARY: summary,
        DOCKER_HOST: server.host,
        BUILD,
        OUT: out,
        RUNS: '10',
        BASELINE: 'HEAD^1',
        // On a busy host, equal builds may stay undecided for 30 pairs.
        ARGS: '--system redis --image app --members 3 --set redis.nodeTimeoutMs=3000 --kill one --time 15s --parallel 2 --max-runs 10',
      };
      const step = async (name: string) => {
        const script = STEPS.find((each) => each.name.startsWith(name))?.run ?? 'false';
        return (await execa('bash', ['-eo', 'pipefail', '-c', script], { cwd, env, stdio: 'inherit', reject: false }))
          .exitCode;
      };
      expect(await step('Run the baseline')).toBe(0);
      expect(await step('Gate')).toBe(expected);
      if (expected === EXIT.slo) expect(readFileSync(summary, 'utf8')).toMatch(/❌.*`detection_ms/);
      const [before, after] = [readSummary(join(out, 'before')), readSummary(join(out, 'after'))];
      expect(after.pairing).toBeDefined();
      expect(before.build?.parts[0]?.digest).not.toBe(after.build?.parts[0]?.digest);
      const engine = engineAt(server.host);
      expect((await engine.getImage('app').inspect()).Id).toBe(`sha256:${after.build?.parts[0]?.digest}`);
      expect((await engine.listImages()).flatMap(({ RepoTags }) => RepoTags).join()).not.toContain('baseline');
      expect(git(cwd, 'worktree', 'list').split('\n')).toHaveLength(1);
      expect(await leftoversOf(server.host)).toEqual([]);
    });
  },
);
