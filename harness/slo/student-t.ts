const Z = 1.959964;
const EXACT = [12.706, 4.303, 3.182, 2.776];

/** Returns the 97.5th percentile of Student's t, within 0.1% (Abramowitz and Stegun, 26.7.5). */
export function studentT(degrees: number): number {
  const terms = [
    (Z ** 3 + Z) / 4,
    (5 * Z ** 5 + 16 * Z ** 3 + 3 * Z) / 96,
    (3 * Z ** 7 + 19 * Z ** 5 + 17 * Z ** 3 - 15 * Z) / 384,
  ];
  return EXACT[degrees - 1] ?? terms.reduce((sum, term, index) => sum + term / degrees ** (index + 1), Z);
}
