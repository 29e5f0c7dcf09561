/** How many runs a series or a gate has. */

export const GATE_DEFAULTS = { runs: 10, budgetFactor: 3 } as const;

/** Maximum runs per side. More would not make the result clearer. */
export const MAX_RUNS = 1000;
