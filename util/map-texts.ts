/** Returns a copy of the data with each text changed. `field` is the key that it stands under. */
export function mapTexts<T>(data: T, change: (text: string, field?: string) => string, field?: string): T {
  if (typeof data === 'string') return change(data, field) as T;
  if (typeof data !== 'object' || data === null) return data;
  if (Array.isArray(data)) return data.map((item) => mapTexts(item, change)) as T;
  return Object.fromEntries(Object.entries(data).map(([key, item]) => [change(key), mapTexts(item, change, key)])) as T;
}
