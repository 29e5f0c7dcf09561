/** Finds the keys of well-known providers with secretlint's rules. Its own engine is asynchronous, and masking is not. */
import { rules } from '@secretlint/secretlint-rule-preset-recommend';
import type { SecretLintRuleContext, SecretLintSourceCode } from '@secretlint/types';
import type { Found, KeyScanner } from '../../../util/secret-shapes.ts';

let [content, found] = ['', [] as Found[]];

// No comment in a log may switch masking off.
const handlers = rules
  .filter(({ meta }) => !meta.id.endsWith('filter-comments'))
  .map(({ meta, create }) => {
    const name = meta.id.replace(/.*-rule-/, '');
    const context: SecretLintRuleContext = {
      sharedOptions: {},
      ignore() {},
      // The rules' messages are not used.
      createTranslator: () => () => ({}) as never,
      report: ({ range: [index, end] }) => found.push({ name, index, value: content.slice(index, end) }),
    };
    return create(context, { enableIDScanRule: true });
  });

export const scanForKeys: KeyScanner = (words) => {
  [content, found] = [words, []];
  for (const { file } of handlers) file?.({ content } as SecretLintSourceCode);
  return found;
};
