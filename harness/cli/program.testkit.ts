import { loadProgram } from '../../programs/commands.ts';

/** Creates the program with all its commands. */
export const createProgram = await loadProgram(() => true);
