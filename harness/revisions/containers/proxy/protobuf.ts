/** Reads the strings and maps of a message of Protocol Buffers without its schema, and adds an entry to a map. */
import { BinaryReader, BinaryWriter, WireType } from '@bufbuild/protobuf/wire';

/** Returns each value of a field that holds strings or messages. Throws if the message is malformed. */
export function valuesOf(message: Buffer, field: number): Buffer[] {
  const values: Buffer[] = [];
  const reader = new BinaryReader(message);
  while (reader.pos < reader.len) {
    const [number, type] = reader.tag();
    if (number === field && type === WireType.LengthDelimited) values.push(Buffer.from(reader.bytes()));
    else reader.skip(type, number);
  }
  return values;
}

export const stringOf = (message: Buffer, field: number): string => String(valuesOf(message, field).at(-1) ?? '');

export const mapOf = (message: Buffer, field: number): Record<string, string> =>
  Object.fromEntries(valuesOf(message, field).map((entry) => [stringOf(entry, 1), stringOf(entry, 2)]));

export const encodeField = (field: number, value: Buffer | string): Buffer =>
  Buffer.from(new BinaryWriter().tag(field, WireType.LengthDelimited).bytes(Buffer.from(value)).finish());

/** Appended to a message, it replaces an earlier entry of that key. */
export const encodeEntry = (field: number, key: string, value: string): Buffer =>
  encodeField(field, Buffer.concat([encodeField(1, key), encodeField(2, value)]));
