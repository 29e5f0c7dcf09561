/** Only domain/model/results/exit-code.ts chooses among the first four. */
export const EXIT = {
  ok: 0,
  invalid: 1,
  unknown: 2,
  slo: 3,
  usage: 64,
  unavailable: 69,
  internal: 70,
  diskFull: 74,
  interrupted: 130,
} as const;
