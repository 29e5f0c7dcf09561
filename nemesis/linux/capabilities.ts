/** Probes which link faults this kernel and its tools can inject, by trying them in a temporary network namespace. */
import { COPIED, copyRule, PRIORITY, QUEUE_RULE } from './packet-filter.ts';
import { CommandError } from './shell.ts';

/** Kernel features that inject packet faults: nftables rules that drop or copy, two qdiscs, and NFQUEUE. */
export const KERNEL_FEATURES = ['drop', 'copy', 'netem', 'htb', 'queue'] as const;
export type KernelFeature = (typeof KERNEL_FEATURES)[number];

export interface KernelCapabilities {
  /** The features that work. */
  readonly features: ReadonlySet<KernelFeature>;
  /** The error message for each feature that does not work. */
  readonly reasons: ReadonlyMap<KernelFeature, string>;
  /** Set if all packets cross a router namespace, one TCP segment at a time. `hosts` counts those behind it. */
  readonly hub?: { readonly hosts: number };
  /** The members' containers are hearsay's own, so it may turn off segmentation offload on their devices. */
  readonly ownsDevices?: boolean;
}

/**
 * netem draws jitter as a 32-bit number modulo the range in ns, which favours short delays: by about 1% of the packets
 * at this jitter, and by 12% at 1.5 s. It silently caps jitter at 2.147 s.
 */
export const MAX_NETEM_JITTER_MS = 100;

/** Install hint for each missing feature, with Debian's module and package names. */
export const FEATURE_HINTS: { readonly [feature in KernelFeature]: string } = {
  drop: 'install nftables, on a kernel with nf_tables',
  copy: 'install nftables, on a kernel with the module nft_dup_ipv4',
  netem: 'install iproute2, on a kernel with the modules sch_netem, sch_htb and cls_u32 (linux-image-amd64 has them)',
  htb: 'install iproute2, on a kernel with the modules sch_htb and cls_u32',
  queue: 'install iptables, nftables and perl, on a kernel with the modules nfnetlink_queue and xt_NFQUEUE',
};

const RESULT_PREFIX = 'hearsay-part';

function filterProbe(name: string, priority: number, statement: string): string {
  const hook = `type filter hook prerouting priority ${priority}`;
  return `printf 'table ip hearsay_${name} {\\n chain c {\\n ${hook};\\n ${statement}\\n }\\n}\\n' | nft -f -`;
}

/** What both qdiscs need: an HTB class, a filter, and policy routing for the hub's detour. */
const CLASS_PROBE = [
  'tc qdisc replace dev lo root handle 9: pfifo',
  'tc qdisc replace dev lo root handle 1: htb default 0',
  'tc class add dev lo parent 1: classid 1:1 htb rate 10gbit quantum 60000',
  'tc filter add dev lo parent 1: prio 1 protocol ip u32 match ip dst 198.18.0.1/32 flowid 1:1',
  'ip rule show',
];

/** A shell probe for each feature. Each runs on its own, so that one missing feature does not mask another. */
const PROBES: { readonly [feature in KernelFeature]: string } = {
  drop: filterProbe('drop', PRIORITY.arrive, 'numgen random mod 1000 < 1 drop'),
  copy: filterProbe('copy', PRIORITY.copy, copyRule(`meta mark ${COPIED}`)),
  netem: [
    ...CLASS_PROBE,
    `tc qdisc add dev lo parent 1:1 handle 2: netem delay 60s ${MAX_NETEM_JITTER_MS}ms loss gemodel 1% 50% 100% 0%`,
    // netem may store other values than it was given, so the largest ones that a plan can ask of it are read back.
    `case $(tc -j qdisc show dev lo) in *'"delay":60,"jitter":${MAX_NETEM_JITTER_MS / 1000},'*) ;; *) echo 'tc does not read back the delay that it set'; false;; esac`,
  ].join(' && '),
  htb: [...CLASS_PROBE, 'tc qdisc add dev lo parent 1:1 handle 2: bfifo limit 1514'].join(' && '),
  queue: `iptables ${QUEUE_RULE.join(' ')} && perl -e 'socket(my $s, 16, 3, 12) or die "no netlink: $!"'`,
};

/** Probes each feature. `run` executes a script in a temporary network namespace. Never rejects. */
export async function probeKernel(run: (script: string) => Promise<string>): Promise<KernelCapabilities> {
  const probes = KERNEL_FEATURES.map(
    (feature) =>
      `if said=$( { ${PROBES[feature]}; } 2>&1 ); then echo ${RESULT_PREFIX} ${feature} ok; else echo ${RESULT_PREFIX} ${feature} no $said; fi`,
  );
  let text = '';
  let failure = 'failed without an error message';
  try {
    text = await run(`PATH=$PATH:/usr/sbin:/sbin\n${probes.join('\n')}\n`);
  } catch (error) {
    failure = error instanceof CommandError ? error.message : String(error);
  }
  const features = new Set<KernelFeature>();
  const reasons = new Map<KernelFeature, string>();
  for (const feature of KERNEL_FEATURES) {
    const [, status, output] = new RegExp(`^${RESULT_PREFIX} ${feature} (ok|no) ?(.*)$`, 'm').exec(text) ?? [];
    if (status === 'ok') features.add(feature);
    else reasons.set(feature, output || failure);
  }
  return { features, reasons };
}
