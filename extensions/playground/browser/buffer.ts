/**
 * Node's Buffer for browsers. Adds base64url, which the polyfill lacks; it differs from base64 in two characters and
 * the padding.
 */
import { Buffer } from 'buffer/index.js';

const { from } = Buffer as { from: (...values: unknown[]) => Buffer };
const originalToString = Buffer.prototype.toString;

Object.assign(Buffer, {
  // The base64 decoder accepts both alphabets.
  from: (value: unknown, encoding?: unknown, ...rest: unknown[]) =>
    from(value, encoding === 'base64url' ? 'base64' : encoding, ...rest),
});
Buffer.prototype.toString = function (encoding, ...rest) {
  if (encoding !== 'base64url') return originalToString.call(this, encoding, ...rest);
  return originalToString.call(this, 'base64').replaceAll('+', '-').replaceAll('/', '_').replace(/=+$/, '');
};

export { Buffer };
