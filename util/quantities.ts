/** The units in which flags, hearsay.yaml and SLOs give quantities. */

type Scales = Readonly<Record<string, number>>;

const BYTES = { B: 1, kB: 1e3, KB: 1e3, MB: 1e6, GB: 1e9, KiB: 2 ** 10, MiB: 2 ** 20, GiB: 2 ** 30 };
const KUBERNETES_BYTES = { Ki: BYTES.KiB, Mi: BYTES.MiB, Gi: BYTES.GiB };
const BITS = { bit: 1 / 8, kbit: 1e3 / 8, Mbit: 1e6 / 8, Gbit: 1e9 / 8 };
const EVENTS = { '/s': 1, rps: 1, 'k/s': 1000, '/m': 1 / 60, '/min': 1 / 60, '/h': 1 / 3600 };

const perSecond = (scales: Scales): Scales =>
  Object.fromEntries(Object.entries(scales).map(([name, scale]) => [`${name}/s`, scale]));

/** For each base unit, the units that a user may write, as its multiples. */
export const UNITS = {
  ms: { us: 0.001, ms: 1, s: 1000, m: 60_000, min: 60_000, h: 3_600_000 },
  bytes: { ...BYTES, ...KUBERNETES_BYTES },
  'bytes/s': { ...perSecond({ ...BYTES, ...BITS }), 'MB/min': 1e6 / 60, 'MB/h': 1e6 / 3600, ...BYTES, ...BITS },
  'messages/s': EVENTS,
  '1/s': EVENTS,
  '1/h': { '/h': 1, '/min': 60, '/day': 1 / 24 },
  // Kubernetes writes a thousandth of a core as `m`, and `top` a hundredth as `%`.
  cores: { cores: 1, core: 1, m: 0.001, '%': 0.01 },
  share: { '%': 0.01 },
  count: {},
  ratio: {},
} satisfies Record<string, Scales>;

type BaseUnit = keyof typeof UNITS;

/** Returns a unit as a multiple of the base unit, or NaN if it is unknown. Case does not matter. */
export function scaleOf(unit: string, base: BaseUnit): number {
  const name = unit.replace(/\s*\/\s*/, '/');
  // Some mean bits by `Mb/s`, and others bytes.
  if (base === 'bytes/s' && /^[kKmMgG]?b(\/|$)/.test(name)) return Number.NaN;
  const scales: Scales = UNITS[base];
  return Object.entries(scales).find(([known]) => known.toLowerCase() === name.toLowerCase())?.[1] ?? Number.NaN;
}

/** Splits `1.5 kB`. The number is NaN if the text does not begin with one. */
export function splitQuantity(text: string): [number: number, unit: string] {
  const [, digits, unit = ''] = /^([+-]?\d+(?:\.\d+)?)(.*)$/s.exec(text.trim()) ?? [];
  return [Number(digits), unit.trim()];
}

/** Returns a duration such as `1.5s` or `1m30s` in ms, or NaN. Every part needs a unit, smaller than the one before. */
export function durationMs(text: string): number {
  const [, sign, body = ''] = /^([+-]?)((?:\d+(?:\.\d+)?\s*[a-z]+\s*)+)$/i.exec(text.trim()) ?? [];
  let [total, lastScale] = [0, Number.POSITIVE_INFINITY];
  for (const [, digits, unit = ''] of body.matchAll(/([\d.]+)\s*([a-z]+)/gi)) {
    const scale = scaleOf(unit, 'ms');
    if (!(scale < lastScale)) return Number.NaN;
    [total, lastScale] = [total + Number(digits) * scale, scale];
  }
  return sign === undefined ? Number.NaN : sign === '-' ? -total : total;
}
