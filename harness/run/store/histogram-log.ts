/**
 * Writes a run's distributions as an HdrHistogram log (format 1.3), one interval for each tag. The encoder of
 * hdr-histogram-js is slow to load and needs a dense histogram of about 1 MB for each metric, so the few buckets in use
 * are encoded here.
 */
import { deflateSync } from 'node:zlib';
import { Distribution } from '../../../domain/facts/metrics/distribution.ts';
import { DIGITS, type Samples } from '../../../domain/facts/metrics/samples.ts';
import type { Metrics } from '../../../domain/model/results/measurements.ts';

const V2_COOKIE = 0x1c84_9313;
const V2_COMPRESSED_COOKIE = 0x1c84_9314;
const HEADER_BYTES = 40;
/** Each doubling of the value has 2^this buckets. */
const HALF_BITS = Math.ceil(Math.log2(2 * 10 ** DIGITS)) - 1;

const PREAMBLE = [
  '#[Histogram log format version 1.3]',
  "#[Values are in thousandths of the metric's unit: microseconds for a time]",
  '#[KEY: samples that completed. KEY.low: the same at their lower bounds. KEY.never: how long the others were watched]',
  '"StartTimestamp","Interval_Length","Interval_Max","Interval_Compressed_Histogram"',
];

/** Logs of several runs can be concatenated, and are then pooled by tag. */
export function histogramLog(metrics: Metrics, lengthMs: number): string {
  const lines = [...PREAMBLE];
  for (const [key, metric] of Object.entries(metrics)) {
    const parts = typeof metric === 'object' ? Distribution.of(metric)?.parts() : undefined;
    if (parts === undefined) continue;
    const tagged = { [key]: parts.highs, [`${key}.low`]: parts.lows, [`${key}.never`]: parts.censored };
    for (const [tag, samples] of Object.entries(tagged)) {
      if (samples === undefined || samples.count === 0) continue;
      const interval = [0, lengthMs / 1000, samples.at(samples.count)].map((value) => value.toFixed(3));
      lines.push([`Tag=${tag}`, ...interval, encode(samples)].join(','));
    }
  }
  return `${lines.join('\n')}\n`;
}

function bucketOf(value: number): number {
  const doublings = Math.max(0, Math.floor(Math.log2(value)) - HALF_BITS);
  return doublings * 2 ** HALF_BITS + Math.floor(value / 2 ** doublings);
}

/** The V2 encoding: the count of each bucket as a ZigZag LEB128 integer, where -n stands for n empty buckets. */
function encode(samples: Samples): string {
  const bytes: number[] = [];
  const put = (value: number): void => {
    let rest = value < 0 ? -2 * value - 1 : 2 * value;
    for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) bytes.push((rest % 0x80) + 0x80);
    bytes.push(rest);
  };
  const counts = new Map<number, number>();
  let highest = 0;
  samples.forEachAscending((value, count) => {
    const bucket = bucketOf(value);
    counts.set(bucket, (counts.get(bucket) ?? 0) + count);
    highest = value;
  });
  let next = 0;
  for (const [bucket, count] of counts) {
    if (bucket > next) put(next - bucket);
    put(count);
    next = bucket + 1;
  }
  const header = Buffer.alloc(HEADER_BYTES);
  header.writeUInt32BE(V2_COOKIE, 0);
  header.writeUInt32BE(bytes.length, 4);
  header.writeUInt32BE(DIGITS, 12);
  // The lowest discernible value, the highest trackable value, and the ratio for conversion to doubles.
  header.writeBigUInt64BE(1n, 16);
  header.writeBigUInt64BE(BigInt(Math.max(2, 2 * highest)), 24);
  header.writeDoubleBE(1, 32);
  const compressed = deflateSync(Buffer.concat([header, Buffer.from(bytes)]));
  const envelope = Buffer.alloc(8);
  envelope.writeUInt32BE(V2_COMPRESSED_COOKIE, 0);
  envelope.writeUInt32BE(compressed.length, 4);
  return Buffer.concat([envelope, compressed]).toString('base64');
}
