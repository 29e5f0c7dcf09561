/** Parses member names and formats compact lists of them. */

/** Lists names, collapsing consecutive ones into ranges: `n1–n3, n5`. Long lists are truncated with a count. */
export function nameList(names: readonly string[], maxParts = 8, ifTooLong?: string): string {
  const parts: string[] = [];
  for (let i = 0; i < names.length;) {
    let j = i;
    while (j + 1 < names.length && areConsecutive(names[j], names[j + 1])) j++;
    if (j - i >= 2) parts.push(`${names[i]}–${names[j]}`);
    else for (let k = i; k <= j; k++) parts.push(names[k] ?? '');
    i = j + 1;
  }
  if (parts.length <= maxParts) return parts.join(', ');
  return ifTooLong ?? `${parts.slice(0, maxParts).join(', ')} and others (${names.length} in all)`;
}

function areConsecutive(a: string | undefined, b: string | undefined): boolean {
  const first = /^(.*?)(\d{1,9})$/.exec(a ?? '');
  const second = /^(.*?)(\d{1,9})$/.exec(b ?? '');
  return first !== null && second !== null && first[1] === second[1] && Number(first[2]) + 1 === Number(second[2]);
}

/** Returns the region prefix of a member's name, such as `eu` for `eu-3`, or undefined if it has none. */
export function regionOf(member: string): string | undefined {
  return /^(.+)-\d+$/.exec(member)?.[1];
}

/** Returns unused names that continue the numbering of the last one: n8 and n9 after n7, redis-6 after redis-5. */
export function nextNames(names: readonly string[], count: number): string[] {
  const [, prefix = 'n', last = '0'] = /^(.*?)(\d{1,9})$/.exec(names.at(-1) ?? '') ?? [];
  const taken = new Set(names);
  const fresh: string[] = [];
  for (let number = Number(last) + 1; fresh.length < count; number++) {
    if (!taken.has(`${prefix}${number}`)) fresh.push(`${prefix}${number}`);
  }
  return fresh;
}

/** Returns the members of a range such as `n1..n3` or `n1–3`, or undefined if the text is none. */
export function namesInRange(text: string): string[] | undefined {
  const [, prefix, first, last] = /^(.*?\D)(\d{1,4}) *(?:\.{2,3}|–) *(?:\1)?(\d{1,4})$/.exec(text) ?? [];
  if (prefix === undefined) return undefined;
  const [low = 0, high = 0] = [Number(first), Number(last)].sort((a, b) => a - b);
  return Array.from({ length: high - low + 1 }, (_, index) => `${prefix}${low + index}`);
}
