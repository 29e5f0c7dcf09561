/** Node's arguments for a spawned CLI whose charts no test looks at. Rendering them dominates a short run. */
export const WITHOUT_CHARTS = ['--import', new URL('without-charts.mjs', import.meta.url).href];
