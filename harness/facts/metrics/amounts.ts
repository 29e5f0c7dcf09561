/** Turns what the checkers counted into metrics. */
import type { Amount, Measurements } from '../../model/measurements.ts';
import type { CountedAmount } from '../checker.ts';
import { AMOUNT_SPECS } from './declarations/amounts.ts';

export function withAmounts(measured: Measurements, counted: readonly CountedAmount[]): Measurements {
  const [metrics, notDue] = [{ ...measured.metrics }, { ...measured.notDue }];
  const amounts: Record<string, Amount> = {};
  for (const [name, spec] of AMOUNT_SPECS) {
    const parts = counted.filter(([each]) => each === name);
    const sum = (index: 1 | 2): number => parts.reduce((total, part) => total + part[index], 0);
    if (parts.length === 0) notDue[name] = spec.notDue;
    if (sum(2) === 0) continue;
    amounts[name] = [sum(1), sum(2)];
    metrics[name] = sum(1);
  }
  return { ...measured, metrics, amounts, notDue };
}
