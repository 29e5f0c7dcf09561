/** `init` with an existing hearsay.yaml: measures it, and offers the standard scenarios that it lacks. */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { listed } from '../../../util/format.ts';
import { shellQuote } from '../../../util/shell-quote.ts';
import { readSuiteText } from '../../gates/suite/file/find-file.ts';
import { parseFile, parseSuite } from '../../gates/suite/file/read-suite.ts';
import { scenariosIn, withScenarios } from '../../gates/suite/proposal/add-scenarios.ts';
import { type StandardScenarios, supportedOf } from '../../gates/suite/proposal/alternatives.ts';
import { offeredScenarios } from '../../gates/suite/proposal/offer-scenarios.ts';
import type { Proposal } from '../../gates/suite/proposal/propose.ts';
import { withoutUnmetSlos, withProposals } from '../../gates/suite/proposal/suite-text.ts';
import type { SuiteOptions } from '../../gates/suite/run-suite.ts';
import { withBuilds } from '../../revisions/suite/builds.ts';
import type { CliIo } from '../common/io.ts';
import { suiteProgress } from '../common/suite-progress.ts';
import { measureDraft } from './measure-scenarios.ts';
import { writeNewFiles } from './write-files.ts';

/** Resolves to the exit code. */
export function measureAgain(path: string, measure: Partial<SuiteOptions>, io: CliIo): Promise<number> {
  const [{ text }, bytes] = [readSuiteText(path), readFileSync(path)];
  const suite = parseSuite(text, path);
  const textWith = (standard: StandardScenarios): string => {
    const added = supportedOf(standard);
    return (Object.keys(added).length > 0 && withScenarios(Buffer.from(text), added)?.toString()) || text;
  };
  const { log } = suiteProgress(io);
  return withBuilds(suite, { build: true, log }, async (builds) => {
    const { shared } = parseFile(text, path);
    const standard = await offeredScenarios(shared, suite.scenarios);
    const draft = { path, standard, textWith, isOffer: true };
    const { exitCode, copy, added, kept, review } = await measureDraft(draft, { ...measure, builds }, io);
    const names = parseSuite(kept, path)
      .scenarios.map(({ name }) => name)
      .filter((name) => Object.hasOwn(standard, name));
    const extended = join(dirname(copy), 'extended.yaml');
    const file = names.length === 0 ? undefined : withScenarios(bytes, scenariosIn(withOnly(added, kept, path), names));
    if (file !== undefined) writeNewFiles([{ path: extended, text: file }], io);
    io.stdout.write(
      `${review}${path} is unchanged\ncompare: diff ${path} ${shellQuote(copy)}\naccept: cp ${shellQuote(copy)} ${path}\n`,
    );
    if (file !== undefined)
      io.stdout.write(
        `new scenarios: ${listed(names)}\nadd them, and change nothing else: cp ${shellQuote(extended)} ${path}\n`,
      );
    return exitCode;
  });
}

/** The shared SLOs stay as they are. */
function withOnly(added: ReadonlyMap<string, Proposal>, text: string, path: string): string {
  const proposed = withProposals(text, parseSuite(text, path), added);
  return withoutUnmetSlos(proposed, parseSuite(proposed, path), added);
}
