const quantiles = new Map<number, number>();

/** Returns the value that Student's t exceeds with this probability. */
export function studentT(degrees: number, tail = 0.025): number {
  if (tail > 0.5) return -studentT(degrees, 1 - tail);
  const key = degrees + tail;
  let [low, high] = [0, quantiles.get(key) ?? 1e6];
  while (!quantiles.has(key) && high - low > 1e-7) {
    const middle = (low + high) / 2;
    [low, high] = studentTail(middle, degrees) > tail ? [middle, high] : [low, middle];
  }
  quantiles.set(key, high);
  return high;
}

/**
 * Returns the probability that Student's t exceeds `t`, for whole degrees of freedom (Abramowitz and Stegun, 26.7.3 and
 * 26.7.4).
 */
export function studentTail(t: number, degrees: number): number {
  const angle = Math.atan(t / Math.sqrt(degrees));
  const isOdd = degrees % 2 === 1;
  let [sum, term] = [0, isOdd ? Math.cos(angle) : 1];
  for (let power = isOdd ? 1 : 0; power <= degrees - 2; power += 2) {
    sum += term;
    term *= (Math.cos(angle) ** 2 * (power + 1)) / (power + 2);
  }
  const within = isOdd ? (2 / Math.PI) * (angle + Math.sin(angle) * sum) : Math.sin(angle) * sum;
  return Math.max(0, (1 - within) / 2);
}
