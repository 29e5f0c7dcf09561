/** Writes the README's animation from the scene "Partition": `npm run -s tool -- film`. */
import { writeFileSync } from 'node:fs';
import { simulate } from '../extensions/playground/simulate.ts';
import { readLink } from '../extensions/playground/view/link.ts';
import { animatedSvg } from './animated-svg.ts';

const run = simulate(readLink('#scene=split').scenario);
writeFileSync('examples/split.svg', animatedSvg(run, { fromMs: 1500, untilMs: 9500, stillMs: 6500 }));
