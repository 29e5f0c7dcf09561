/**
 * Returns the multiplier on the full state exchange interval for n members: 1 up to 32, plus one per doubling
 * (memberlist util.go, pushPullScale: ⌈log2 n - 5⌉ + 1). Uses a loop, to avoid depending on a floating-point logarithm.
 */
export function pushPullScale(n: number): number {
  let scale = 1;
  for (let size = 32; size < n; size *= 2) scale++;
  return scale;
}
