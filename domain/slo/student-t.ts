import { studentt } from 'jstat';

/** Returns the value that Student's t exceeds with this probability. */
export const studentT = (degrees: number, tail = 0.025): number => studentt.inv(1 - tail, degrees);

/** Returns the probability that Student's t exceeds `t`, which is infinite if the values differ without any variance. */
export const studentTail = (t: number, degrees: number): number =>
  Math.abs(t) === Infinity ? Number(t < 0) : studentt.cdf(-t, degrees);
