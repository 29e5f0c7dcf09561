/** Does what a refusal tells the user to write, taking it literally. */
import { parse } from 'yaml';
import { holderOf, type Mapping, type Mistake, rename } from './mistakes.testkit.ts';

/** Such as TEXT or NAME, for which the user has to choose something. */
const PLACEHOLDER = /\b[A-Z]{3,}\b|\b[AB]\b(?![/,])/;

/** Returns the literals of `a, "b c" or d`, and of the brackets in `a count (2)`. Prose has spaces. */
function literalsIn(list: string): string[] {
  const quoted = [...list.matchAll(/"([^"]+)"/g)].map(([, text = '']) => text);
  const bare = list.replace(/"[^"]+"/g, 'quoted text').split(/,? or |, /);
  return [...quoted, ...bare.flatMap((each) => /^\S+$/.exec(each) ?? /\((\S+)\)$/.exec(each)?.slice(1) ?? [])].filter(
    (each) => !PLACEHOLDER.test(each),
  );
}

/** Returns each corrected scenario by the text that the hint offers. `given` is what the refusal quotes. */
export function followHint(mistake: Mistake, hint: string, given = ''): Map<string, Mapping> {
  const { path, key, isInKey } = mistake;
  const corrected = new Map<string, Mapping>();
  const correct = (offer: string, change: (holder: Mapping) => void): void => {
    const scenario = structuredClone(mistake.scenario);
    change(holderOf(scenario, path));
    corrected.set(offer, scenario);
  };
  // What was given may be one part of a value, as of `50ms,20ms`.
  const part = new RegExp(`(?<=^|[,=/ ]|\\.\\.|(?=\\w+$)(?<=\\.))${given.replace(/\W/g, '\\$&')}(?=$|[,./ ])`);
  const within = (text: string, offer: string): string =>
    given && part.test(text) ? text.replace(part, offer) : offer;
  const replace = (offer: string): void =>
    correct(offer, (holder) => {
      const isKey = isInKey || (path[0] === 'slo' && key.includes(given));
      if (isKey) rename(holder, key, within(key, offer));
      else holder[key] = within(String(holder[key]), offer);
    });
  const [, guesses = ''] = /did you mean (.+?)\?/.exec(hint) ?? [];
  for (const guess of literalsIn(guesses)) replace(guess);
  for (const clause of hint.split('; ').filter((each) => !each.includes('one or more of'))) {
    const [, offer = ''] =
      /.*\b(?:write|use)(?: it as(?: in)?| one of|[^:"]* such as| at (?:least|most))? (.*)/.exec(clause) ?? [];
    const [, name, values] = /^([\w.:/]+): (.*)/.exec(offer) ?? [];
    if (name === undefined || values === undefined) {
      for (const literal of literalsIn(offer.replace(/ (alone|or more)$/, ''))) replace(literal);
      continue;
    }
    for (const value of /^["[{]/.test(values) ? [values] : literalsIn(values)) {
      if (PLACEHOLDER.test(value)) continue;
      correct(`${name}: ${value}`, (holder) => {
        if (Array.isArray(holder) && path.at(-1) === 'steps')
          return void Object.assign(holder, { [key]: { [name]: parse(value) } });
        if (Array.isArray(holder)) return void Object.assign(holder, { [key]: parse(value) });
        if (isInKey) delete holder[key];
        holder[name] = parse(value);
      });
    }
  }
  return corrected;
}
