/**
 * A parser for HCL 1 (github.com/hashicorp/hcl v1.0.0), the version that Consul reads. The maintained npm packages
 * parse HCL 2, which rejects quoted keys and commas in blocks. Errors never quote the text, because it may hold
 * secrets.
 */
import { exactNumber } from '../../../../util/exact-json.ts';

const BLANK = /(?:\s+|(?:#|\/\/).*|\/\*[\s\S]*?\*\/)*/y;
const IDENTIFIER = /[\p{L}_][\p{L}\p{Nd}_.-]*/uy;
const NUMBER = /(-?)(0x[\da-f]+|(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?)/iy;
const HEREDOC = /<<(-?)(\w+)\n((?:.*\n)*?)([ \t]*)\2$/my;
const ESCAPE = /\\(?:([abfnrtv\\"])|([0-7]{3})|(x[\da-fA-F]{2}|u[\da-fA-F]{4}|U00(?:0[\da-fA-F]|10)[\da-fA-F]{4}))/y;
const CONTROLS: Readonly<Record<string, string>> = { a: '\x07', b: '\b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v' };

class Parser {
  readonly #text: string;
  #at = 0;

  constructor(text: string) {
    this.#text = text;
  }

  /** Parses attributes and blocks up to `end`. */
  body(end: RegExp): object {
    const items = new Map<string, unknown>();
    while (!this.#token(end)) {
      const key = this.#key() ?? this.#expected(this.#at < this.#text.length ? 'a key' : '}');
      const value = this.#token(/=/y) ? this.#value() : this.#block();
      const [earlier, item] = [items.get(key), typeof value === 'object' ? [value].flat() : value];
      items.set(key, Array.isArray(earlier) && Array.isArray(item) ? [...earlier, ...item] : item);
      this.#token(/,/y);
    }
    return Object.fromEntries(items);
  }

  #block(): object {
    if (this.#token(/\{/y)) return this.body(/\}/y);
    const label = this.#key() ?? this.#expected('= or {');
    return { [label]: [this.#block()] };
  }

  #key(): string | undefined {
    return this.#token(/"/y) ? this.#string() : this.#token(IDENTIFIER)?.[0];
  }

  #value(): unknown {
    if (this.#token(/"/y)) return this.#string();
    if (this.#token(/\{/y)) return this.body(/\}/y);
    if (this.#token(/\[/y)) return this.#list();
    if (this.#token(/true\b/y)) return true;
    if (this.#token(/false\b/y)) return false;
    return this.#number() ?? this.#heredoc() ?? this.#expected('a value');
  }

  #list(): unknown[] {
    const items: unknown[] = [];
    while (!this.#token(/\]/y)) {
      items.push(this.#value());
      if (!this.#token(/,|(?=\])/y)) this.#expected(', or ]');
    }
    return items;
  }

  #number(): number | string | undefined {
    const [literal, sign, digits = ''] = this.#token(NUMBER) ?? [];
    if (literal === undefined) return undefined;
    if (!/^(0x.*|\d+)$/i.test(digits)) return Number(literal);
    return exactNumber(`${sign}${BigInt(digits.replace(/^0(?=[0-7]+$)/, '0o'))}`);
  }

  #heredoc(): string | undefined {
    const [, dash, , content, indent = ''] = this.#token(HEREDOC) ?? [];
    const lines = content?.match(/.*\n/g) ?? [];
    const isIndented = dash === '-' && lines.every((line) => line.startsWith(indent));
    return isIndented ? lines.map((line) => line.slice(indent.length)).join('') : content;
  }

  /** Parses the rest of a string. Interpolations stay as they are, and may contain quotes. */
  #string(): string {
    let value = '';
    for (let depth = 0; depth > 0 || !this.#match(/"/y);) {
      const [escaped, letter, octal, hex = ''] = (depth === 0 && this.#match(ESCAPE)) || [];
      if (letter !== undefined) value += CONTROLS[letter] ?? letter;
      else if (escaped !== undefined) value += String.fromCodePoint(Number(octal ? `0o${octal}` : `0x${hex.slice(1)}`));
      else {
        const [part]: string[] = this.#match(depth > 0 ? /./sy : /\$\{|[^\n\\]/y) ?? this.#expected('a closing quote');
        if (part === (depth > 0 ? '{' : '${')) depth++;
        if (part === '}' && depth > 0) depth--;
        value += part;
      }
    }
    return value;
  }

  #token(pattern: RegExp): RegExpExecArray | null {
    this.#match(BLANK);
    return this.#match(pattern);
  }

  #match(pattern: RegExp): RegExpExecArray | null {
    pattern.lastIndex = this.#at;
    const match = pattern.exec(this.#text);
    if (match !== null) this.#at = pattern.lastIndex;
    return match;
  }

  #expected(what: string): never {
    throw new Error(`invalid HCL in line ${this.#text.slice(0, this.#at).split('\n').length}: expected ${what}`);
  }
}

/** Returns what `hcl.Decode` does: each block is a list of objects, because it may be repeated. */
export const parseHcl = (text: string): object => new Parser(text.replaceAll('\r\n', '\n')).body(/$/y);
