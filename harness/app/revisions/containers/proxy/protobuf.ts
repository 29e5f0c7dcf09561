/** As much of the wire format of Protocol Buffers as it takes to read strings and maps, and to add an entry to a map. */

const [VARINT, FIXED_64, WITH_LENGTH, FIXED_32] = [0, 1, 2, 5];

/** Returns each value of a field that holds strings or messages. Throws if the message is malformed. */
export function valuesOf(message: Buffer, field: number): Buffer[] {
  const values: Buffer[] = [];
  let at = 0;
  const varint = (): number => {
    for (let [value, factor] = [0, 1]; ; factor *= 128) {
      const byte = message.readUInt8(at++);
      value += (byte % 128) * factor;
      if (byte < 128) return value;
    }
  };
  while (at < message.length) {
    const key = varint();
    const type = key % 8;
    if (type === VARINT) varint();
    else {
      const length = type === WITH_LENGTH ? varint() : { [FIXED_64]: 8, [FIXED_32]: 4 }[type];
      if (length === undefined) throw new Error(`unknown wire type ${type}`);
      if (key === field * 8 + WITH_LENGTH) values.push(message.subarray(at, at + length));
      at += length;
    }
  }
  return values;
}

export const stringOf = (message: Buffer, field: number): string => String(valuesOf(message, field).at(-1) ?? '');

export const mapOf = (message: Buffer, field: number): Record<string, string> =>
  Object.fromEntries(valuesOf(message, field).map((entry) => [stringOf(entry, 1), stringOf(entry, 2)]));

const varintOf = (value: number): number[] =>
  value < 128 ? [value] : [128 + (value % 128), ...varintOf(Math.floor(value / 128))];

export function encodeField(field: number, ...parts: (Buffer | string)[]): Buffer {
  const value = Buffer.concat(parts.map((part) => Buffer.from(part)));
  return Buffer.concat([Buffer.from([...varintOf(field * 8 + WITH_LENGTH), ...varintOf(value.length)]), value]);
}

/** Appended to a message, it replaces an earlier entry of that key. */
export const encodeEntry = (field: number, key: string, value: string): Buffer =>
  encodeField(field, encodeField(1, key), encodeField(2, value));
