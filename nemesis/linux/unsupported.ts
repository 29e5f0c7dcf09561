/**
 * Determines, before a run, which kernel feature injects each fault, and which of a plan's faults this machine cannot
 * inject.
 */
import { UnavailableError } from '../../util/errors.ts';
import { isSelective } from '../contract/fault.ts';
import { asInjected, blocksIo, kindOf, type PlannedFault, processEndOf } from '../registry.ts';
import { FEATURE_HINTS, type KernelCapabilities, type KernelFeature } from './capabilities.ts';
import type { KernelNetwork } from './network.ts';
import { whyQdiscsDiffer } from './qdisc-choice.ts';

/** Returns the kernel features that can inject the fault, best first. Empty if it is not a packet fault. */
function kernelFeaturesFor(fault: PlannedFault): readonly KernelFeature[] {
  if (processEndOf(fault)?.isSilent) return ['drop'];
  if (blocksIo(fault)) return ['queue'];
  const { link } = kindOf(fault);
  if (link === undefined) return [];
  // The filters of qdiscs match only the addresses of members.
  const qdiscs =
    isSelective(fault) || fault.server !== undefined ? [] : ([link.netem && 'netem', link.rate && 'htb'] as const);
  const features = [link.filter?.(fault).verdict, ...qdiscs, 'queue' as const];
  return features.filter((feature) => feature !== undefined);
}

/** Returns whether the fault affects packets, so that the kernel must inject it. */
export function isPacketFault(fault: PlannedFault): boolean {
  return kernelFeaturesFor(fault).length > 0;
}

/** Leaves out blocked I/O unless members run a real system: hearsay's member program blocks its own. */
export function leftToKernel(faults: readonly PlannedFault[], hasSystem: boolean): PlannedFault[] {
  return asInjected(faults).filter((fault) => hasSystem || !blocksIo(fault));
}

/** Returns the best available kernel feature for the fault, or undefined if there is none. */
export function kernelFeatureFor(
  fault: PlannedFault,
  { features }: Pick<KernelCapabilities, 'features'>,
): KernelFeature | undefined {
  return kernelFeaturesFor(fault).find((feature) => features.has(feature));
}

const QDISCS: readonly KernelFeature[] = ['netem', 'htb'];

/** Returns the features that a run uses for these faults and for the network's delays. */
export function featuresUsed(
  faults: readonly PlannedFault[],
  capabilities: KernelCapabilities,
  network?: KernelNetwork,
): ReadonlySet<KernelFeature> {
  const used = new Set(faults.flatMap((fault) => kernelFeatureFor(fault, capabilities) ?? []));
  return network?.delayed.length ? used.add(capabilities.features.has('netem') ? 'netem' : 'queue') : used;
}

/** Returns whether multicast needs NFQUEUE in a run that uses these features. Drops and duplicates work without it. */
export const queuesMulticast = (used: ReadonlySet<KernelFeature>): boolean =>
  [...used].some((each) => each !== 'drop' && each !== 'copy');

/** Returns the capabilities without those that can be used only if the whole plan allows it. */
export function withoutQdiscs(probed: KernelCapabilities, reason: string): KernelCapabilities {
  const features = new Set([...probed.features].filter((feature) => !QDISCS.includes(feature)));
  const reasons = new Map([...QDISCS.map((feature) => [feature, reason] as const), ...probed.reasons]);
  return { ...probed, features, reasons };
}

/**
 * Returns the capabilities for a run's faults and delays: without qdiscs, unless they are equivalent to NFQUEUE for all
 * of them. Uplinks use HTB either way.
 */
export function capabilitiesFor(
  faults: readonly PlannedFault[],
  probed: KernelCapabilities,
  network?: KernelNetwork,
): KernelCapabilities {
  const reason = featuresUsed(faults, probed, network).has('queue')
    ? 'it cannot be combined with NFQUEUE'
    : whyQdiscsDiffer(faults, probed, network);
  return reason === undefined ? probed : withoutQdiscs(probed, reason);
}

export interface UnsupportedFault {
  readonly type: string;
  readonly reason: string;
  /** Which package, module or setting is needed. */
  readonly hint: string;
}

function explain(features: readonly KernelFeature[], { reasons }: KernelCapabilities, probed: KernelCapabilities) {
  return {
    reason: features.map((feature) => `${feature}: ${reasons.get(feature) ?? 'missing'}`).join('; '),
    hint: features.flatMap((feature) => (probed.features.has(feature) ? [] : FEATURE_HINTS[feature])).join('; or '),
  };
}

/** Returns the packet faults that this kernel and its tools cannot inject, in plan order. */
export function unsupportedFaults(
  faults: readonly PlannedFault[],
  probed: KernelCapabilities,
  network?: KernelNetwork,
): UnsupportedFault[] {
  const capabilities = capabilitiesFor(faults, probed, network);
  return faults
    .filter((fault) => isPacketFault(fault) && kernelFeatureFor(fault, capabilities) === undefined)
    .map((fault) => ({ type: fault.type, ...explain(kernelFeaturesFor(fault), capabilities, probed) }));
}

/** Throws UnavailableError if this kernel and its tools cannot apply the network beside these faults. */
export function checkNetwork(faults: readonly PlannedFault[], probed: KernelCapabilities, network?: KernelNetwork) {
  const need = (flags: string, features: readonly KernelFeature[], capabilities: KernelCapabilities): void => {
    if (features.some((feature) => capabilities.features.has(feature))) return;
    const { reason, hint } = explain(features, capabilities, probed);
    throw new UnavailableError(`this machine cannot apply ${flags} (${reason})`, undefined, hint);
  };
  if (network?.uplinks.size) need('--uplink', ['htb'], probed);
  if (network?.delayed.length)
    need('--regions or --rtt', probed.hub ? ['netem', 'queue'] : ['queue'], capabilitiesFor(faults, probed, network));
}

/** Returns a single error (exit code 69) that covers all unsupported faults. */
export function unsupportedFaultsError(missing: readonly UnsupportedFault[]): UnavailableError {
  const distinct = (key: keyof UnsupportedFault): string[] => [...new Set(missing.map((fault) => fault[key]))];
  const what = `this machine cannot inject the planned faults: ${distinct('type').join(', ')} (${distinct('reason').join('; ')})`;
  return new UnavailableError(what, undefined, distinct('hint').join('; '));
}
