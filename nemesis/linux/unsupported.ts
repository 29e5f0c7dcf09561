/**
 * Determines, before a run, which kernel feature injects each fault, and which of a plan's faults this machine cannot
 * inject.
 */
import { UnavailableError } from '../../harness/model/errors.ts';
import { blocksIo, effectOf, endsProcesses, kindOf, type PlannedFault, processEndOf } from '../registry.ts';
import { FEATURE_HINTS, type KernelCapabilities, type KernelFeature, MAX_NETEM_JITTER_MS } from './capabilities.ts';

/** Returns the kernel features that can inject the fault, best first. Empty if it is not a packet fault. */
function kernelFeaturesFor(fault: PlannedFault): readonly KernelFeature[] {
  if (processEndOf(fault)?.isSilent) return ['drop'];
  if (blocksIo(fault)) return ['queue'];
  const { link } = kindOf(fault);
  if (link === undefined) return [];
  const filter = link.filter?.(fault).verdict;
  return [...(filter === undefined ? [] : [filter]), ...(link.netem === undefined ? [] : ['netem' as const]), 'queue'];
}

/** Returns whether the fault affects packets, so that the kernel must inject it. */
export function isPacketFault(fault: PlannedFault): boolean {
  return kernelFeaturesFor(fault).length > 0;
}

/** Leaves out blocked I/O unless members run a real system: hearsay's member program blocks its own. */
export function leftToKernel(faults: readonly PlannedFault[], hasSystem: boolean): PlannedFault[] {
  return faults.filter((fault) => hasSystem || !blocksIo(fault));
}

/** Returns the best available kernel feature for the fault, or undefined if there is none. */
export function kernelFeatureFor(
  fault: PlannedFault,
  { features }: Pick<KernelCapabilities, 'features'>,
): KernelFeature | undefined {
  return kernelFeaturesFor(fault).find((feature) => features.has(feature));
}

/** Traffic is read once a second, so counting a packet this much later is within the error of a reading. */
const MAX_UNCOUNTED_MS = 100;

/**
 * Returns why netem, at the sender, would not have the effect and the counts of the shaper's rules in this plan, if it
 * would not.
 */
function whyNetemDiffers(faults: readonly PlannedFault[], capabilities: KernelCapabilities): string | undefined {
  const onPackets = faults.filter(isPacketFault);
  const hasPartition = onPackets.some((fault) => kernelFeaturesFor(fault).includes('drop'));
  for (const fault of onPackets) {
    if (kernelFeatureFor(fault, capabilities) === 'queue') return 'it would act before the faults in NFQUEUE';
    if (kindOf(fault).link?.netem === undefined) continue;
    const { lossRate = 0, lossBurst, delayMs = 0, atMs, untilMs } = effectOf(fault);
    const jitterMs = fault.type === 'delay' ? fault.jitterMs : 0;
    const isWithin = (ms: number): boolean => atMs < ms && ms < untilMs;
    if (jitterMs > MAX_NETEM_JITTER_MS) return `its jitter is not uniform above ${MAX_NETEM_JITTER_MS} ms`;
    if (delayMs > 0 && hasPartition) return 'a partition or host failure would drop packets that were sent before it';
    if (lossBurst !== undefined && onPackets.some((other) => isWithin(other.atMs) || isWithin(other.untilMs)))
      return 'a burst of losses would end whenever another fault begins or ends';
    if (capabilities.countsTrafficInHub && (lossRate > 0 || delayMs > MAX_UNCOUNTED_MS))
      return 'the packets that it drops or holds would be missing from the sent traffic';
    if (capabilities.hasPlainDevices) continue;
    if (lossRate > 0 || jitterMs > 0) return 'in a container it treats up to 64 kB of TCP segments as one packet';
    if (faults.some(endsProcesses)) return "delayed packets would vanish with their sender's container";
  }
  return undefined;
}

/**
 * Returns the capabilities for a run with these faults: without netem, unless it is equivalent to NFQUEUE for all of
 * them.
 */
export function capabilitiesFor(faults: readonly PlannedFault[], probed: KernelCapabilities): KernelCapabilities {
  const reason = probed.features.has('netem') ? whyNetemDiffers(faults, probed) : undefined;
  if (reason === undefined) return probed;
  const features = new Set([...probed.features].filter((feature) => feature !== 'netem'));
  return { ...probed, features, reasons: new Map(probed.reasons).set('netem', reason) };
}

export interface UnsupportedFault {
  readonly type: string;
  readonly reason: string;
  /** Which package, module or setting is needed. */
  readonly hint: string;
}

/** Returns the packet faults that this kernel and its tools cannot inject, in plan order. */
export function unsupportedFaults(faults: readonly PlannedFault[], probed: KernelCapabilities): UnsupportedFault[] {
  const capabilities = capabilitiesFor(faults, probed);
  return faults
    .filter((fault) => isPacketFault(fault) && kernelFeatureFor(fault, capabilities) === undefined)
    .map((fault) => {
      const features = kernelFeaturesFor(fault);
      return {
        type: fault.type,
        reason: features.map((feature) => `${feature}: ${capabilities.reasons.get(feature) ?? 'missing'}`).join('; '),
        hint: features.flatMap((feature) => (probed.features.has(feature) ? [] : FEATURE_HINTS[feature])).join('; or '),
      };
    });
}

/** Returns a single error (exit code 69) that covers all unsupported faults. */
export function unsupportedFaultsError(missing: readonly UnsupportedFault[]): UnavailableError {
  const distinct = (key: keyof UnsupportedFault): string[] => [...new Set(missing.map((fault) => fault[key]))];
  const what = `this machine cannot inject the planned faults: ${distinct('type').join(', ')} (${distinct('reason').join('; ')})`;
  return new UnavailableError(what, undefined, distinct('hint').join('; '));
}
