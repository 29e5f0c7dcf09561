/**
 * The usage of members in pods agrees with /proc and with their cgroups, across a restart. The nodes must run on this
 * machine, as those of kind do, and HEARSAY_TEST_KUBERNETES must name hearsay's image as they know it. The
 * system runs in HEARSAY_TEST_NODE_IMAGE, which needs Node, sh, mkdir and base64.
 */
// @module-tag host
import { existsSync, readFileSync } from 'node:fs';
import { it } from 'vitest';
import { skipLoudly } from '../../../harness/clusters/docker/engine.testkit.ts';
import { expectUsage } from '../../../harness/clusters/usage/usage.testkit.ts';

const image = process.env.HEARSAY_TEST_KUBERNETES;
const systemImage = process.env.HEARSAY_TEST_NODE_IMAGE ?? 'node:26-slim';
const isSkipped = skipLoudly('Kubernetes', image === undefined ? 'HEARSAY_TEST_KUBERNETES is not set' : undefined);

/** Reads the working set of a process's container from the host's hierarchy, as the kubelet does. */
function workingSetOf(pid: string): number {
  const [controller, usage, inactive] = existsSync('/sys/fs/cgroup/memory')
    ? ['memory', 'memory.usage_in_bytes', 'total_inactive_file']
    : ['', 'memory.current', 'inactive_file'];
  const path = new RegExp(`^\\d+:${controller}:(.*)`, 'm').exec(readFileSync(`/proc/${pid}/cgroup`, 'utf8'))?.[1];
  const read = (file: string): string => readFileSync(`/sys/fs/cgroup/${controller}${path}/${file}`, 'utf8');
  return Number(read(usage)) - Number(new RegExp(`^${inactive} (\\d+)`, 'm').exec(read('memory.stat'))?.[1]);
}

it.skipIf(isSkipped)('a system in pods', () =>
  expectUsage('system', ['--cluster', 'kubernetes', '--image', systemImage], {
    environment: { HEARSAY_IMAGE: image ?? '' },
    memoryOf: workingSetOf,
  }),
);
