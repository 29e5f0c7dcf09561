const Z = 1.959964;
const EXACT = [12.706, 4.303, 3.182, 2.776];

/** Returns the 97.5th percentile of Student's t, within 0.2% (Abramowitz and Stegun, 26.7.5). */
export function studentT(degrees: number): number {
  const terms = [
    (Z ** 3 + Z) / 4,
    (5 * Z ** 5 + 16 * Z ** 3 + 3 * Z) / 96,
    (3 * Z ** 7 + 19 * Z ** 5 + 17 * Z ** 3 - 15 * Z) / 384,
  ];
  return EXACT[degrees - 1] ?? terms.reduce((sum, term, index) => sum + term / degrees ** (index + 1), Z);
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
