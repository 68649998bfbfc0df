/** The quantile of the values for `share` (0 to 1). */
export function quantile(values, share) {
  const sorted = [...values].sort((a, b) => a - b);
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))];
}

export const median = (values) => quantile(values, 0.5);

/** The sum of `value` over the items. */
export const sum = (items, value = Number) => items.reduce((total, item) => total + value(item), 0);

/** A number from an environment variable, for longer runs: `SWITCHING_SECONDS=120 tests/browser/run switching.mjs`. */
export function setting(name, fallback) {
  const value = process.env[name];
  if (value === undefined) return fallback;
  if (!/^\d+$/u.test(value)) throw new Error(`${name}='${value}': expected an integer`);
  return Number(value);
}

/** A size from an environment variable, such as `CAMERA=640x360`; undefined if it is not set. */
export function sizeSetting(name) {
  const value = process.env[name];
  if (value === undefined) return undefined;
  const [, width, height] = /^(\d+)x(\d+)$/u.exec(value) ?? [];
  if (height === undefined) throw new Error(`${name}='${value}': expected a size such as 640x360`);
  return { width: Number(width), height: Number(height) };
}
