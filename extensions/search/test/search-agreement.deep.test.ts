/**
 * The search finds mutants of the agreement protocols. Split from search.deep.test.ts because these take as long as all
 * the others.
 */
import { AGREEMENT_PROTOCOLS, testMutantSearch } from './hunt.testkit.ts';

testMutantSearch((protocol) => AGREEMENT_PROTOCOLS.has(protocol));
